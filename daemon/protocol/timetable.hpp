#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::client {

/// Maximum bytes of a timetable's text.
inline constexpr std::size_t timetable_bytes_max = 512;
/// The text that removes a timetable.
inline constexpr std::string_view no_timetable = "none";

/// A time zone that this machine lacks.
struct unknown_zone {
  std::string name;

  [[nodiscard]] std::string message() const;
};

/// Priorities for leadership that change by the clock. Semicolons separate the rules, and the first one that applies
/// counts. A rule is `[DAYS] HH:MM-HH:MM ZONE=PRIORITY`, such as `Mon-Fri 07:00-19:00 Europe/Berlin=80`. DAYS are
/// weekdays and ranges of them, with commas between, or one date. A span that passes midnight belongs to the day on
/// which it begins.
class timetable {
 public:
  /// Returns the timetable, or the mistake in the text. It does not check whether the time zones exist.
  [[nodiscard]] static std::variant<timetable, std::string> parse(std::string_view text);

  /// Nothing if this machine can follow the timetable. Reads the file of a time zone at its first use.
  [[nodiscard]] std::optional<unknown_zone> missing_zone() const;
  /// The priority at this time since 1970; nothing if no rule applies. Rules with an unknown time zone never apply.
  [[nodiscard]] std::optional<std::uint8_t> priority_at(std::chrono::milliseconds calendar_time) const;

 private:
  struct rule {
    std::uint8_t weekdays = 0x7f;       ///< bit 0 is Monday
    std::optional<std::int64_t> date{}; ///< days since 1970
    int from = 0;                       ///< minutes since midnight
    int until = 0;                      ///< the first minute after the span
    std::string zone{};
    std::uint8_t priority = 0;
  };
  /// Returns the mistake, or an empty text.
  [[nodiscard]] static std::string read_rule(std::string_view text, rule& to);

  std::vector<rule> rules_;
};

} // namespace quorumd::client
