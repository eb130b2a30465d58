#pragma once

#include "consensus/types/number.hpp"
#include "coro/utc.hpp"

#include <absl/time/time.h>
#include <boost/json.hpp>

#include <algorithm>
#include <cstdint>
#include <string>

namespace quorumd::link {

/// Every time has the same length, so that a transaction can compare marks as texts.
inline constexpr const char* time_format = "%Y-%m-%dT%H:%M:%E3SZ";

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
    return find(name) == nullptr ? 0 : parse_number(text(name), 16).value_or(0);
  }
  [[nodiscard]] std::uint64_t unix_ms(const char* name) const {
    const std::string shown = text(name);
    absl::Time t;
    if (shown.empty() || !expect(absl::ParseTime(time_format, shown, &t, nullptr))) return 0;
    return std::min(static_cast<std::uint64_t>(std::max<std::int64_t>(absl::ToUnixMillis(t), 0)), coro::unix_ms_max);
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
