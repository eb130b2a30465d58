#pragma once

#include "coro/loop.hpp"
#include "daemon/node/group_parts.hpp"
#include "daemon/node/peer_event.hpp"
#include "wire/peer_message.hpp"

#include <utility>

namespace quorumd::node {

/// Hands what the other members say to the part of the group that it is for. Belongs to the group's loop.
class peer_dispatcher {
 public:
  peer_dispatcher(const coro::loop& loop, group_id group, group_parts& parts)
      : loop_(loop)
      , group_(group)
      , parts_(parts) {}

  void take(peer_event& e);

 private:
  void begin_stream(peer_event& e, peer_state& p);
  void receive(node_id from, wire::raft_message m);
  void receive(node_id from, wire::forward_request m);
  void receive(node_id from, wire::forward_reply m);
  void receive(node_id from, const wire::snapshot_credit& m);
  void receive(node_id from, const wire::status_answer& m);
  void receive(node_id from, wire::snapshot_chunk m) { parts_.snapshots.take(from, std::move(m)); }
  void receive(node_id from, wire::snapshot_known m) {
    if (m.group == group_) parts_.snapshots.take(from, std::move(m));
  }
  void receive(node_id from, const wire::snapshot_order& m) {
    if (m.group == group_) parts_.snapshots.take(from, m);
  }
  void receive(node_id from, const wire::snapshot_report& m) {
    if (m.group == group_) parts_.snapshots.take(from, m);
  }
  void receive(node_id from, const wire::entry_query& m) {
    if (m.group == group_) parts_.lender.take(from, m);
  }
  void receive(node_id, const wire::entry_answer&) {} // too late: this node runs
  void receive(node_id from, const wire::status_query& m) { parts_.status.asked_by(from, m); }
  void receive(node_id from, const wire::relay_request& m);
  void receive(node_id from, const wire::relay_reply& m) { parts_.relay.answered(from, m); }

  const coro::loop& loop_;
  const group_id group_;
  group_parts& parts_;
};

} // namespace quorumd::node
