#pragma once

#include "daemon/node/raft/raft_context.hpp"

#include <cstdint>
#include <map>

namespace quorumd::node {

/// As leader: records in the log which data directory each member has, the first time that the member is seen. See
/// `membership`. Belongs to the group's loop.
class incarnation_recorder {
 public:
  explicit incarnation_recorder(const raft_context& c)
      : context_(c) {}

  /// Called a few times a second while this node leads.
  void maintain(std::uint64_t tick);
  /// Records the members that are connected now.
  void record();
  /// Tries to append an entry that changes nothing, and that every version knows.
  void repeat_own() { propose(context_.self(), context_.options.self.incarnation); }

 private:
  [[nodiscard]] std::map<node_id, incarnation> unrecorded() const;
  void record(node_id member, incarnation i);
  void propose(node_id member, incarnation i);

  const raft_context& context_;
  chunk_arena arena_{1024};
  std::map<node_id, std::uint64_t> proposed_at_; ///< tick of the last proposal for a member
};

} // namespace quorumd::node
