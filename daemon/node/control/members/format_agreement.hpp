#pragma once

#include "coro/task.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/raft/raft_context.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::node {

/// Decides whether this member writes packed snapshots (memory_budget::is_packed()), and keeps that in its data
/// directory. So neither a restart nor a member that is down changes it. Belongs to the first group's loop.
///
/// The format becomes packed when this member has met all others and each supports it, or when it loads such a
/// snapshot. It becomes plain when a member objects, unless whole values would cost any history or put. So one
/// member with an old program or a wrong setting harms nobody else.
class format_agreement {
 public:
  explicit format_agreement(const raft_context& c)
      : context_(c)
      , budget_(c.machine.queues().memory()) {}

  /// Called a few times a second.
  void maintain(const roster& members, std::size_t groups);

 private:
  [[nodiscard]] bool has_replayed(std::size_t groups) const;
  [[nodiscard]] bool has_outgrown_plain(bool is_replayed);
  [[nodiscard]] coro::task<void> save(bool is_packed);

  const raft_context& context_;
  memory_budget& budget_;
  bool was_packed_ = false; ///< at any time since the start
  /// A packed snapshot or a majority speaks for the format too. The marker alone may be stale, because an earlier
  /// version may have used the directory since.
  bool is_confirmed_ = false;
  std::uint64_t capacity_bytes_ = 0;
  std::uint64_t least_plain_bytes_ = 0; ///< their lowest size since the replay and under that capacity
  std::optional<bool> saved_;           ///< the marker on the disk; empty: not known
  coro::time_point save_at_;            ///< the earliest next attempt
  std::string overruled_;               ///< the member that needs plain snapshots and does not get them; empty: none
};

} // namespace quorumd::node
