#include "daemon/cli/framework/terminal/time_text.hpp"

#include "config/values.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <absl/time/time.h>
#include <algorithm>
#include <format>

namespace quorumd::cli {

result<std::uint64_t> parse_past_time(const std::string& text, std::uint64_t now_ms) {
  if (const auto ago = config::parse_duration(text))
    return (now_ms - std::min<std::uint64_t>(now_ms, ago->count())) / 1000 * 1000;
  for (const char* form :
       {"%Y-%m-%d%ET%H:%M:%E*S%Ez", "%Y-%m-%d %H:%M:%E*S %Ez", "%Y-%m-%d%ET%H:%M%Ez", "%Y-%m-%d %H:%M %Ez"}) {
    absl::Time at;
    if (absl::ParseTime(form, text.substr(0, text.find("..")), &at, nullptr) && at > absl::UnixEpoch() &&
        at < absl::FromUnixSeconds(UINT32_MAX))
      return static_cast<std::uint64_t>(absl::ToUnixSeconds(at)) * 1000;
  }
  return usage(std::format(
      "{} is no time. Expected an age such as 10m, or a time with its zone, such as {} or 2027-01-31T18:00:00+01:00",
      shown(text), coro::utc_text(now_ms)));
}

std::string span_text(const kv::time_span& s) {
  if (s.from_s == 0) return {};
  const std::string from = coro::utc_text(std::uint64_t{1000} * s.from_s);
  return s.from_s == s.until_s ? from : from + ".." + coro::utc_text(std::uint64_t{1000} * s.until_s);
}

} // namespace quorumd::cli
