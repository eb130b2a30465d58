#include "daemon/node/peer_dispatcher.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace quorumd::node {

void peer_dispatcher::take(peer_event& e) {
  peer_state& p =
      parts_.peers[e.from]; // a stranger too: it may be a member by a change that this node does not know yet
  switch (e.what) {
  case peer_event::kind::up:
    begin_stream(e, p);
    break;
  case peer_event::kind::down:
    p.up = false;
    parts_.forwards.peer_lost(e.from);
    parts_.snapshots.peer_lost(e.from);
    parts_.relay.broken(e.from);
    parts_.core.unreachable(e.from);
    parts_.core.stream_reset(e.from);
    break;
  case peer_event::kind::full:
    parts_.core.set_writable(e.from, false);
    break;
  case peer_event::kind::room:
    parts_.core.set_writable(e.from, true);
    break;
  case peer_event::kind::messages:
    if (!p.up || p.refused) break;
    parts_.timing.heard(e.from);
    for (wire::peer_message& m : e.messages) std::visit([&](auto& body) { receive(e.from, std::move(body)); }, m);
    break;
  case peer_event::kind::removed:
    parts_.tracker.told_removed(e.members_index);
    break;
  }
}

void peer_dispatcher::begin_stream(peer_event& e, peer_state& p) {
  const bool another_disk = p.incarnation && p.incarnation != e.incarnation;
  p = {.up = true,
       .refused = false,
       .incarnation = e.incarnation,
       .features = e.features,
       .members_index = e.members_index,
       .name = std::move(e.name),
       .client_address = std::move(e.client_address)};
  parts_.replies.stream_began(e.from);
  parts_.snapshots.peer_began(e.from);
  parts_.core.stream_began(e.from);
  parts_.timing.stream_began(e.from, e.boot);
  parts_.tracker.check();
  // A member may lose its first disk before that is on record, and come again with another one.
  if (another_disk && !p.refused) parts_.core.replaced(e.from);
  if (parts_.soft.leader == e.from) parts_.door.retry();
}

void peer_dispatcher::receive(node_id from, wire::raft_message m) {
  if (m.group != group_) return;
  if (const auto* r = std::get_if<raft::append_response>(&m.body); r != nullptr && r->accepted)
    parts_.stages.acknowledged(from, r->match, std::chrono::microseconds(r->held_us));
  // A node that stops, or whose state is corrupt, takes no leadership.
  if ((parts_.door.is_closed() || !parts_.corrupt.empty()) && std::holds_alternative<raft::timeout_now>(m.body)) return;
  if (std::holds_alternative<raft::read_index_request>(m.body)) parts_.timing.asked();
  if (const auto* beat = std::get_if<raft::heartbeat>(&m.body)) {
    parts_.core.step(from, *beat);
    parts_.timing.took(from, *beat);
  } else if (const auto* answer = std::get_if<raft::heartbeat_response>(&m.body)) {
    parts_.core.step(from, *answer);
    parts_.timing.took(from, *answer);
  } else {
    parts_.core.step(from, std::move(m.body));
  }
}

void peer_dispatcher::receive(node_id from, wire::forward_request m) {
  parts_.timing.asked();
  const reply_to to = parts_.replies.answer_to(from, m.id);
  auto r = m.group == group_ ? forwarded_write(std::move(m), to, loop_.now()) : std::nullopt;
  // Writes that were on their way during a hand-over go on to the next leader. Later, the member may ask another one.
  const bool accepts = parts_.soft.role == raft::role::leader || loop_.now() < parts_.passes_on_until;
  if (!r)
    parts_.sinks.failed(to, request_errc::invalid);
  else if (!accepts)
    parts_.sinks.failed(to, request_errc::not_leader);
  else
    parts_.door.admit(std::move(*r));
}

void peer_dispatcher::receive(node_id from, wire::forward_reply m) {
  parts_.core.learn_commit(m.applied, m.applied_term);
  parts_.replies.leader_applied(m.applied, m.applied_term);
  if (m.error == request_errc::invalid && m.text.empty()) { // this node found it valid before it forwarded it
    m.error = request_errc::refused;
    m.text = parts_.peers[from].name + " runs a version that does not know this request: upgrade it first";
  }
  parts_.forwards.answered(from, std::move(m), parts_.state.applied());
}

void peer_dispatcher::receive(node_id from, const wire::relay_request& m) {
  parts_.relay.carry_out(from, m, loop_.now(), [this](const auto& c, coro::time_point deadline, auto done) {
    const auto by = kv::caller_in(c.by);
    const credentials_ref who = !by || !*by ? credentials_ref()
                                            : std::make_shared<const credentials>(credentials{
                                                  .how = by->how, .name = std::string(by->name), .token_at = {}});
    parts_.change_members(c, who, deadline, std::move(done));
  });
}

void peer_dispatcher::receive(node_id from, const wire::snapshot_credit& m) {
  parts_.snapshots.take(from, m, parts_.soft.role == raft::role::leader ? parts_.soft.term : term());
}

void peer_dispatcher::receive(node_id from, const wire::status_answer& m) {
  wire::decoded<client::status_row> row = client::decode_status(m.row);
  if (row.has_value() && parts_.successor.answered(m.id, from, *row)) return;
  parts_.status.answered(loop_.now(), from, m.id, std::move(row));
}

} // namespace quorumd::node
