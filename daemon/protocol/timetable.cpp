#include "daemon/protocol/timetable.hpp"

#include "daemon/protocol/members.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <algorithm>
#include <array>
#include <format>

namespace quorumd::client {
namespace {

constexpr int minutes_a_day = 24 * 60;
constexpr absl::CivilDay first_day(1970, 1, 1);

std::string in_single_quotes(absl::string_view text) {
  return "'" + std::string(text) + "'";
}

std::optional<int> small_number(absl::string_view text) {
  int n = 0;
  const bool digits = text.size() <= 3 && std::ranges::all_of(text, absl::ascii_isdigit);
  return digits && absl::SimpleAtoi(text, &n) ? std::optional(n) : std::nullopt;
}

/// `7:00`, `07:00` or `24:00`, in minutes.
std::optional<int> time_of_day(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, ':');
  if (parts.size() != 2 || parts[1].size() != 2) return std::nullopt;
  const auto hour = small_number(parts[0]);
  const auto minute = small_number(parts[1]);
  if (!hour || !minute || *minute >= 60 || *hour * 60 + *minute > minutes_a_day) return std::nullopt;
  return *hour * 60 + *minute;
}

/// `Mon` or `monday` is 0.
std::optional<unsigned> weekday_of(absl::string_view text) {
  static constexpr std::array names{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"};
  for (unsigned day = 0; day < names.size(); ++day)
    if (text.size() >= 3 && absl::StartsWithIgnoreCase(names[day], text)) return day;
  return std::nullopt;
}

/// `Mon-Wed,Sat` as bits. A range may pass Sunday.
std::optional<std::uint8_t> weekdays_of(absl::string_view text) {
  unsigned days = 0;
  for (const absl::string_view range : absl::StrSplit(text, ',')) {
    const std::vector<absl::string_view> ends = absl::StrSplit(range, '-');
    const auto first = weekday_of(ends.front());
    const auto last = weekday_of(ends.back());
    if (ends.size() > 2 || !first || !last) return std::nullopt;
    for (unsigned day = *first; day != *last; day = (day + 1) % 7) days |= 1U << day;
    days |= 1U << *last;
  }
  return static_cast<std::uint8_t>(days);
}

/// The name becomes a path below the machine's folder of time zones, and must not leave it.
bool is_zone_name(absl::string_view name) {
  const auto allowed = [](char c) { return absl::ascii_isalnum(c) || c == '/' || c == '_' || c == '-' || c == '+'; };
  return !name.empty() && absl::ascii_isalpha(name.front()) && std::ranges::all_of(name, allowed);
}

} // namespace

std::string timetable::read_rule(std::string_view text, rule& to) {
  const absl::string_view whole = absl::StripAsciiWhitespace({text.data(), text.size()});
  const std::vector<absl::string_view> sides = absl::StrSplit(whole, '=');
  const std::vector<absl::string_view> words = absl::StrSplit(sides.front(), ' ', absl::SkipEmpty());
  if (sides.size() != 2 || words.size() < 2 || words.size() > 3)
    return std::format(
        "expected [DAYS] HH:MM-HH:MM ZONE=PRIORITY, such as 'Mon-Fri 07:00-19:00 Europe/Berlin=80', and got {}",
        in_single_quotes(whole));
  if (absl::CivilDay date; words.size() == 3 && absl::ParseCivilTime(words[0], &date)) {
    to.date = date - first_day;
  } else if (words.size() == 3) {
    const auto days = weekdays_of(words[0]);
    if (!days)
      return std::format("expected days such as Mon-Fri, Sat,Sun or 2030-01-31, and got {}",
                         in_single_quotes(words[0]));
    to.weekdays = *days;
  }
  const absl::string_view span = words[words.size() - 2];
  const std::vector<absl::string_view> ends = absl::StrSplit(span, '-');
  const auto from = time_of_day(ends.front());
  const auto until = time_of_day(ends.back());
  if (ends.size() != 2 || !from || !until || *from == minutes_a_day)
    return std::format("expected times such as 07:00-19:00 before the time zone, and got {}", in_single_quotes(span));
  if (*from == *until) return std::format("{} is empty. A whole day is 00:00-24:00", in_single_quotes(span));
  if (!is_zone_name(words.back()))
    return std::format("expected a time zone such as Europe/Berlin or UTC, and got {}", in_single_quotes(words.back()));
  const auto priority = small_number(absl::StripAsciiWhitespace(sides.back()));
  if (!priority || *priority > priority_most)
    return std::format("expected a priority from 0 to {}, and got {}", priority_most, in_single_quotes(sides.back()));
  to.from = *from;
  to.until = *until;
  to.zone = std::string(words.back());
  to.priority = static_cast<std::uint8_t>(*priority);
  return {};
}

std::variant<timetable, std::string> timetable::parse(std::string_view text) {
  if (text.size() > timetable_bytes_max) return std::format("a timetable has at most {} bytes", timetable_bytes_max);
  if (!std::ranges::all_of(text, absl::ascii_isprint))
    return "a timetable has only printable ASCII. Write a plain hyphen between the times";
  timetable t;
  for (const absl::string_view one : absl::StrSplit(absl::string_view(text.data(), text.size()), ';'))
    if (std::string mistake = read_rule({one.data(), one.size()}, t.rules_.emplace_back()); !mistake.empty())
      return mistake;
  return t;
}

std::string unknown_zone::message() const {
  return std::format("the time zone {} is unknown. Write it as in /usr/share/zoneinfo, and install tzdata", name);
}

std::optional<unknown_zone> timetable::missing_zone() const {
  for (const rule& r : rules_)
    if (absl::TimeZone zone; r.zone == "localtime" || !absl::LoadTimeZone(r.zone, &zone)) return unknown_zone{r.zone};
  return std::nullopt;
}

std::optional<std::uint8_t> timetable::priority_at(std::chrono::milliseconds calendar_time) const {
  for (const rule& r : rules_) {
    absl::TimeZone zone;
    if (!absl::LoadTimeZone(r.zone, &zone)) continue;
    const absl::CivilMinute local = absl::ToCivilMinute(absl::FromUnixMillis(calendar_time.count()), zone);
    const int minute = local.hour() * 60 + local.minute();
    const bool since_yesterday = r.until < r.from && minute < r.until;
    if (!since_yesterday && (minute < r.from || (r.from < r.until && minute >= r.until))) continue;
    const absl::CivilDay day = absl::CivilDay(local) - (since_yesterday ? 1 : 0);
    const bool weekday = (r.weekdays >> static_cast<unsigned>(absl::GetWeekday(day)) & 1U) != 0;
    if (r.date ? day - first_day == *r.date : weekday) return r.priority;
  }
  return std::nullopt;
}

} // namespace quorumd::client
