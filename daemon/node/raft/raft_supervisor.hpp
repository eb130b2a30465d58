#pragma once

#include "daemon/node/common/members/administration.hpp"
#include "daemon/node/group/peer_event.hpp"

#include <cstdint>

namespace quorumd::node {

/// The control plane as a Raft group sees it. It hears the group's events, and acts for the whole member. So the group
/// need not know its place among the others. Belongs to the group's loop.
class raft_supervisor {
 public:
  virtual ~raft_supervisor() = default;

  // --- a turn: see ordering ---
  virtual void end_input() = 0;
  virtual void maintain() = 0;
  virtual void end_output() = 0;
  [[nodiscard]] virtual std::uint32_t idle_ticks() const = 0;
  /// Whether an operator waits for a change of the members or of the leader.
  [[nodiscard]] virtual bool is_changing() const { return false; }
  virtual void end() {}

  // --- other members ---
  /// Other members may be in force, applied, or reachable.
  virtual void members_changed() {}
  /// Takes the events `up`, `down` and `removed`.
  virtual void stream_changed(const peer_event&) {}
  /// True: the message was for the supervisor alone.
  [[nodiscard]] virtual bool take(node_id, const wire::status_query&) = 0;
  [[nodiscard]] virtual bool take(node_id, std::uint64_t query, const client::status_row&) = 0;
  virtual void take(node_id, const wire::relay_request&) {}
  virtual void take(node_id, const wire::relay_reply&) {}

  // --- clients: see cluster_view ---
  /// Adds to this member's row, or to that of a member which did not answer.
  virtual void describe(client::status_row&) const {}
  virtual void describe(client::members_reply&) const {}
  [[nodiscard]] virtual admin_services administration() { return {}; }
};

} // namespace quorumd::node
