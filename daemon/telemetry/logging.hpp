#pragma once

#include "config/config.hpp"

#include <concepts>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::telemetry {

enum class severity : std::uint8_t { debug, info, warn, error, critical };

/// A sentence with a field's name in braces for each of `Count` values. `{}` takes a value that is no field, and `{{`
/// is one brace.
template <std::size_t Count>
struct log_pattern {
  consteval log_pattern(const char* pattern) // NOLINT(google-explicit-constructor): callers pass literals
      : text(pattern) {
    std::size_t fields = 0;
    for (std::size_t i = 0; i != text.size(); ++i)
      if (text[i] == '{' && text[++i] != '{') ++fields;
    if (fields != Count) throw std::logic_error("a pattern has one field for each value");
  }

  std::string_view text;
};

struct log_value {
  explicit log_value(std::string_view t)
      : text(t) {}
  explicit log_value(std::integral auto n)
      : text(std::to_string(n))
      , is_number(true) {}

  std::string text;
  bool is_number = false;
};

/// One event, as a sentence for people and as fields for programs. Values need no escaping. Programs rely on the names
/// of events and fields, which are literals.
struct log_event {
  template <class... Values>
  log_event(std::string_view event, log_pattern<sizeof...(Values)> pattern, const Values&... values)
      : name(event) {
    append(pattern.text, {log_value(values)...});
  }

  /// Continues the sentence.
  void append(std::string_view pattern, std::initializer_list<log_value> values);
  /// Adds a field that the sentence lacks.
  log_event& with(std::string_view field, const auto& value) {
    fields.emplace_back(field, value);
    return *this;
  }

  std::string_view name;
  std::string sentence;
  std::vector<std::pair<std::string_view, log_value>> fields;
};

/// Each event becomes one line on standard error, under systemd with the journal's severity prefix. Call it before
/// other threads log. With `as_etcd`, advice names etcd's flags and commands.
void set_up_log(const config::log_settings& s, bool as_etcd = false);

// From any thread.
void set_log_level(config::log_level level);
void log(severity s, const log_event& e);

template <severity S>
struct log_at {
  template <class... Values>
  void operator()(std::string_view event, log_pattern<sizeof...(Values)> pattern, const Values&... values) const {
    log(S, log_event(event, pattern, values...));
  }
};
inline constexpr log_at<severity::debug> debug;
inline constexpr log_at<severity::info> info;
inline constexpr log_at<severity::warn> warn;
inline constexpr log_at<severity::error> error;
inline constexpr log_at<severity::critical> critical;

} // namespace quorumd::telemetry
