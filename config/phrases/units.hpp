#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace quorumd::phrases {

// Times, sizes and rates for people. config::format_duration() and format_size() write exact values for settings.

enum class time_style : std::uint8_t {
  measured, ///< three digits: `850ns`, `12.3us`, `4.50ms`, `1.20s`
  timeout,  ///< as one would set it: `0.3ms`, `740ms`, `2.5s`
  window,   ///< the length of a measurement: `12.3 s`, `5 min`
  elapsed,  ///< whole seconds: `0s`, `1m5s`
  at_most,  ///< rounded up, in one unit: `90s`, `6m`, `7h`
  in_words, ///< rounded down, in one unit: `90 seconds`, `5 minutes`, `3 hours`
};

using nanoseconds = std::chrono::duration<double, std::nano>;

[[nodiscard]] std::string duration_text(nanoseconds time, time_style style);
/// `512B`, `12.3KiB`
[[nodiscard]] std::string size_text(double bytes);
/// `12.3k`, `4.56M`
[[nodiscard]] std::string short_number(double number);

} // namespace quorumd::phrases
