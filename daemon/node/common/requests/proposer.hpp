#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/command.hpp"

#include <cstddef>
#include <span>

namespace quorumd::node {

/// Appends entries of the leader's own to the log, which no client asked for. Belongs to the group's loop.
class proposer {
 public:
  virtual ~proposer() = default;
  /// Appends the commands, all or none. False if that is impossible now, for example because this node no longer leads.
  [[nodiscard]] virtual bool propose(std::span<const kv::command> commands) = 0;
  [[nodiscard]] bool propose(const kv::command& c) { return propose({&c, 1}); }
  /// Appends an entry of another kind.
  [[nodiscard]] virtual bool propose(entry_kind kind, std::span<const std::byte> payload) = 0;
};

} // namespace quorumd::node
