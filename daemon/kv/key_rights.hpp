#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::kv {

/// The keys that a user may read, or write. Permissions that overlap or adjoin cover a range together. Owns its
/// strings.
class key_rights {
 public:
  /// range_end as in every request (command.hpp).
  void add(std::string_view key, std::string_view range_end);
  /// Whether the user has the right to all keys that the range can have. For a range without keys, its first key
  /// counts.
  [[nodiscard]] bool cover(std::string_view key, std::string_view range_end) const;
  /// The end of the covered keys around this one: the first key that is not covered, or no_end. Empty: not covered.
  [[nodiscard]] std::optional<std::string_view> end_after(std::string_view key) const;
  void clear() { ranges_.clear(); }

 private:
  /// The first covered key, and the first one after it that is not covered, or no_end. No two of them touch.
  std::map<std::string, std::string, std::less<>> ranges_;
};

} // namespace quorumd::kv
