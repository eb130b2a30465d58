#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quorumd::wire {

/// The reason why a request has no result. After `unknown`, a command may have taken effect, or may still do so. After
/// any other error it has not, and never will.
enum class request_errc : std::uint8_t {
  none = 0,
  not_leader = 1,     ///< this node cannot serve it; the error may contain the leader's client address
  overloaded = 2,     ///< a queue is full; try later
  not_applied = 3,    ///< the leader changed before the command was committed
  unknown = 4,        ///< the request was under way when the leader or a stream was lost, or the deadline passed
  timeout = 5,        ///< the deadline passed before the command was proposed or the read was served
  no_quorum = 6,      ///< there is no leader, or a majority does not answer it
  no_space = 7,       ///< the disk is full or the quota reached; deletes and compaction still work
  invalid = 8,        ///< the request is inconsistent; the text gives the reason
  denied = 9,         ///< these credentials do not permit it
  too_large = 10,     ///< the request exceeds a limit, which the text names
  shutting_down = 11, ///< this node is stopping; ask another
  store = 12,         ///< the store refused the command, see kv::error
  internal = 13,      ///< this node cannot continue; the text gives the reason
  refused = 14,       ///< the request is unsafe or not possible now; the text gives the reason and the solution
  corrupt = 15,       ///< this node's state differs from the majority's, so it serves nothing; ask another
};
inline constexpr std::uint8_t request_errc_last = 15;

/// One or two words for the command line, such as "not leader".
[[nodiscard]] const char* name_of(request_errc code);

/// Whether the same request may succeed later or at another node.
[[nodiscard]] constexpr bool worth_retrying(request_errc code) {
  switch (code) {
  case request_errc::not_leader:
  case request_errc::overloaded:
  case request_errc::not_applied:
  case request_errc::no_quorum:
  case request_errc::shutting_down:
  case request_errc::corrupt:
    return true;
  default:
    return false;
  }
}

/// The deadline for a node that a request is forwarded to. It is slightly shorter than the remaining time. So that
/// node, which knows the reason for a failure, can report it before the waiting node gives up. Members check deadlines
/// every 20 ms.
[[nodiscard]] constexpr std::chrono::milliseconds remaining_behind(std::chrono::milliseconds remaining) {
  using std::chrono::milliseconds;
  const milliseconds margin = std::clamp(remaining / 10, milliseconds(50), milliseconds(100));
  return std::max(milliseconds(1), remaining - std::min(margin, remaining / 2));
}

/// A text that comes with `unknown`.
inline constexpr const char* reply_dropped = "the command was applied, but there was no memory for its large answer";

} // namespace quorumd::wire
