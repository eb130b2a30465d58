#include "daemon/archive/stores/store_clock.hpp"

#include <absl/time/time.h>
#include <algorithm>
#include <cstdlib>

namespace quorumd::archive {

std::uint64_t store_clock::unix_ms() const {
  return std::max<std::int64_t>(0, static_cast<std::int64_t>(local_.calendar_ms()) + offset_ms_);
}

bool store_clock::correct(const std::string& date, std::uint64_t signed_ms) {
  constexpr std::int64_t tolerance_ms = 60'000;
  constexpr std::int64_t year_10000_ms = 253'402'300'800'000;
  absl::Time parsed;
  if (!absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", date, &parsed, nullptr)) return false;
  const std::int64_t store_ms = absl::ToUnixMillis(parsed);
  if (store_ms < 0 || store_ms >= year_10000_ms) return false;
  if (std::abs(store_ms - static_cast<std::int64_t>(signed_ms)) <= tolerance_ms) return false;
  offset_ms_ = store_ms - static_cast<std::int64_t>(local_.calendar_ms());
  return true;
}

} // namespace quorumd::archive
