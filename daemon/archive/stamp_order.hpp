#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <utility>

namespace quorumd::archive {

/// 0: it has none.
[[nodiscard]] inline kv::unix_seconds stamp_of(const entry& e) {
  return e.kind() == entry_kind::command ? kv::time_of(e.payload()) : 0;
}

/// Follows the time stamps in a group's log. They show every step of a clock that has dated a write, also if no
/// archiver saw the step.
class stamp_order {
 public:
  /// `from_s` is a time at or before the next entry.
  explicit stamp_order(kv::unix_seconds from_s = 0)
      : last_s_(from_s) {}

  /// Takes the next entry. Two leaders may differ by a second.
  [[nodiscard]] bool goes_back(const entry& e) {
    const kv::unix_seconds at_s = stamp_of(e);
    return at_s != 0 && at_s != kv::undated && at_s + 1 < std::exchange(last_s_, at_s);
  }

 private:
  kv::unix_seconds last_s_;
};

} // namespace quorumd::archive
