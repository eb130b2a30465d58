#include "config/phrases/units.hpp"

#include "config/phrases/phrases.hpp"

#include <absl/strings/str_format.h>
#include <absl/time/time.h>
#include <cmath>
#include <initializer_list>

namespace quorumd::phrases {
namespace {

std::string three_digits(double value, double step, std::initializer_list<const char*> units) {
  const char* const* unit = units.begin();
  for (; value >= step * 0.9995 && unit + 1 != units.end(); ++unit) value /= step;
  const int decimals = unit == units.begin() || value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2;
  return absl::StrFormat("%.*f%s", decimals, value, *unit);
}

} // namespace

std::string duration_text(nanoseconds time, time_style style) {
  const double ms = time.count() / 1e6;
  const double s = time.count() / 1e9;
  switch (style) {
  case time_style::measured:
    break;
  case time_style::timeout:
    return ms < 1000 ? absl::StrFormat("%.*fms", ms < 1 ? 1 : 0, ms) : absl::StrFormat("%.4gs", s);
  case time_style::window:
    return s < 120 ? absl::StrFormat("%.1f s", s) : absl::StrFormat("%.0f min", s / 60);
  case time_style::elapsed:
    return s < 1 ? "0s" : absl::FormatDuration(absl::Seconds(std::floor(s)));
  case time_style::at_most:
    if (std::ceil(s) < 300) return absl::StrFormat("%.0fs", std::ceil(s));
    return std::ceil(s) < 18'000 ? absl::StrFormat("%.0fm", std::ceil(s / 60))
                                 : absl::StrFormat("%.0fh", std::ceil(s / 3600));
  case time_style::in_words: {
    const auto whole = static_cast<std::uint64_t>(s);
    return whole >= 7200  ? counted(whole / 3600, "hour")
           : whole >= 120 ? counted(whole / 60, "minute")
                          : counted(whole, "second");
  }
  }
  return three_digits(time.count(), 1000, {"ns", "us", "ms", "s"});
}

std::string size_text(double bytes) {
  return three_digits(bytes, 1024, {"B", "KiB", "MiB", "GiB", "TiB"});
}

std::string short_number(double number) {
  return three_digits(number, 1000, {"", "k", "M", "G"});
}

} // namespace quorumd::phrases
