#pragma once

#include <absl/time/time.h>
#include <boost/json.hpp>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>

namespace quorumd::link {

/// Every time has the same length, so that a transaction can compare marks as texts.
inline constexpr const char* time_format = "%Y-%m-%dT%H:%M:%E3SZ";
inline constexpr std::uint64_t unix_ms_max = 253'402'300'799'999; // the end of the year 9999

/// Reads the fields of an object, and notes if one is missing or wrong.
class fields {
 public:
  fields(const boost::json::value* v, bool& sound)
      : object_(v == nullptr ? nullptr : v->if_object())
      , sound_(sound) {}

  [[nodiscard]] const boost::json::value* find(const char* name) const {
    return object_ == nullptr ? nullptr : object_->if_contains(name);
  }
  [[nodiscard]] std::string text(const char* name) const {
    const boost::json::value* v = find(name);
    return expect(v != nullptr && v->is_string()) ? std::string(v->get_string()) : std::string();
  }
  [[nodiscard]] bool flag(const char* name) const {
    const boost::json::value* v = find(name);
    return v != nullptr && expect(v->is_bool()) && v->get_bool();
  }
  /// The bound leaves room to count on.
  [[nodiscard]] std::uint64_t number(const char* name) const {
    const boost::json::value* v = find(name);
    if (v == nullptr || !expect(v->is_int64() && v->get_int64() >= 0 && v->get_int64() < INT64_MAX / 2)) return 0;
    return static_cast<std::uint64_t>(v->get_int64());
  }
  [[nodiscard]] std::uint64_t hex(const char* name) const {
    const std::string digits = find(name) == nullptr ? "" : text(name);
    std::uint64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
    return value;
  }
  [[nodiscard]] std::uint64_t unix_ms(const char* name) const {
    const std::string shown = text(name);
    absl::Time t;
    if (shown.empty() || !expect(absl::ParseTime(time_format, shown, &t, nullptr))) return 0;
    return std::min(static_cast<std::uint64_t>(std::max<std::int64_t>(absl::ToUnixMillis(t), 0)), unix_ms_max);
  }
  bool expect(bool holds) const { // NOLINT(modernize-use-nodiscard): it also notes the result
    sound_ = sound_ && holds;
    return holds;
  }

 private:
  const boost::json::object* object_;
  bool& sound_;
};

} // namespace quorumd::link
