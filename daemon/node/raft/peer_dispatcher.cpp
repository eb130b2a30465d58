#include "daemon/node/raft/peer_dispatcher.hpp"

#include <chrono>
#include <format>
#include <optional>
#include <variant>

namespace quorumd::node {

void peer_dispatcher::take(peer_event& e) {
  // A stranger gets an entry too: it may be a member by a change that this node does not know yet.
  peer_state& p = peers_[e.from];
  switch (e.what) {
  case peer_event::kind::up:
    begin_stream(e, p);
    break;
  case peer_event::kind::down:
    p.up = false;
    end_stream(e.from);
    cluster_.supervisor().stream_changed(e);
    break;
  case peer_event::kind::full:
    core_.set_writable(e.from, false);
    break;
  case peer_event::kind::room:
    core_.set_writable(e.from, true);
    break;
  case peer_event::kind::messages:
    if (!p.up || p.refused) break;
    timing_.heard(e.from);
    for (wire::peer_message& m : e.messages) std::visit([&](auto& body) { receive(e.from, std::move(body)); }, m);
    break;
  case peer_event::kind::removed:
    cluster_.supervisor().stream_changed(e);
    break;
  }
}

void peer_dispatcher::begin_stream(peer_event& e, peer_state& p) {
  const bool another_disk = p.incarnation && p.incarnation != e.incarnation;
  p = {.up = true,
       .refused = false,
       .incarnation = e.incarnation,
       .version = e.version,
       .members_index = e.members_index,
       .name = std::move(e.name),
       .client_address = std::move(e.client_address),
       .client_urls = std::move(e.client_urls)};
  writes_.stream_began(e.from);
  snapshots_.peer_began(e.from);
  core_.stream_began(e.from);
  timing_.stream_began(e.from, e.boot);
  cluster_.stream_began();
  cluster_.supervisor().stream_changed(e);
  // A member may lose its first disk before that is on record, and come again with another one.
  if (another_disk && !p.refused) core_.replaced(e.from);
  if (soft_.leader == e.from) writes_.retry();
}

void peer_dispatcher::end_stream(node_id peer) {
  writes_.stream_lost(peer);
  snapshots_.peer_lost(peer);
  core_.unreachable(peer);
  core_.stream_reset(peer);
}

/// The core takes the refusal of an acknowledged entry for a stale message, so it would never send that entry again.
/// But streams keep their order, and the follower has lost the entry.
void peer_dispatcher::check_refusal(node_id from, const raft::append_response& refusal) {
  const std::optional<raft::peer_progress> p = cluster_.tracker().progress_of(from);
  if (!p || refusal.term != core_.hard().term || refusal.rejected > p->match) return;
  core_.replaced(from);
  turn_.observer.ordering_trouble(
      std::format("{} has lost log entries that it had acknowledged, and gets them again. Check its disk, and whether "
                  "its data directory was replaced by an older copy",
                  cluster_.listed().name_of(from)));
}

void peer_dispatcher::receive(node_id from, wire::raft_message m) {
  if (m.group != core_.group()) return;
  const auto* r = std::get_if<raft::append_response>(&m.body);
  if (r != nullptr && !r->accepted) check_refusal(from, *r);
  if (r != nullptr && r->accepted) {
    const std::chrono::microseconds held(r->held_us);
    turn_.stages.acknowledged(from, r->match, held);
    if (r->held_us != 0) peers_[from].slow_disk = held > slow_write_;
  }
  // A node that stops, or whose state is corrupt, takes no leadership.
  const admission& a = turn_.admitted;
  if ((a.is_closed() || !a.corrupt().empty()) && std::holds_alternative<raft::timeout_now>(m.body)) return;
  if (std::holds_alternative<raft::read_index_request>(m.body)) timing_.asked();
  if (const auto* beat = std::get_if<raft::heartbeat>(&m.body)) {
    core_.step(from, *beat);
    timing_.took(from, *beat);
  } else if (const auto* answer = std::get_if<raft::heartbeat_response>(&m.body)) {
    core_.step(from, *answer);
    timing_.took(from, *answer);
  } else {
    core_.step(from, std::move(m.body));
  }
}

void peer_dispatcher::receive(node_id from, wire::forward_request m) {
  timing_.asked();
  writes_.take(from, std::move(m));
}

} // namespace quorumd::node
