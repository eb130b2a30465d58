#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace quorumd::coro {

enum class time_form : std::uint8_t {
  iso,          ///< 2026-12-22T17:03:05Z
  iso_ms,       ///< 2026-12-22T17:03:05.250Z
  readable,     ///< 2026-12-22 17:03:05 UTC
  readable_ms,  ///< 2026-12-22 17:03:05.250 UTC
  compact,      ///< 20261222T170305Z
  file_name_ms, ///< 2026-12-22T170305.250Z
};

/// The end of the year 9999.
inline constexpr std::uint64_t unix_ms_max = 253'402'300'799'999;

/// Formats a calendar time. Other machines may send any number, so a time after `unix_ms_max` is shown as that.
[[nodiscard]] std::string utc_text(std::uint64_t unix_ms, time_form form = time_form::iso);
[[nodiscard]] std::string utc_text(std::chrono::system_clock::time_point at, time_form form = time_form::iso);

} // namespace quorumd::coro
