#include "consensus/raft/state.hpp"

#include <algorithm>
#include <cstdint>

namespace quorumd::raft {

void core::state::read_index(read_context context) {
  if (leading() != nullptr) {
    register_read(opt.self, context);
    return;
  }
  const node_id leader = known_leader();
  if (!leader) {
    answered_reads.push_back({.context = context, .ok = false, .index = log_index()});
    return;
  }
  forwarded.push_back({context, now});
  send(leader, read_index_request{.term = current_term, .context = context});
}

void core::state::receive(node_id from, const read_index_request& m) {
  if (m.term > current_term) become_follower(m.term, node_id());
  if (leading() == nullptr || m.term < current_term) {
    send(from,
         read_index_response{
             .term = current_term, .context = m.context, .ok = false, .index = log_index(), .index_term = term()});
    return;
  }
  register_read(from, m.context);
}

void core::state::receive(node_id from, const read_index_response& m) {
  if (m.term > current_term) become_follower(m.term, node_id());
  if (m.term < current_term || known_leader() != from) return;
  const auto it =
      std::find_if(forwarded.begin(), forwarded.end(), [&](const forwarded_read& r) { return r.context == m.context; });
  if (it == forwarded.end()) return;
  learn_commit(m.index, m.index_term);
  answered_reads.push_back({.context = m.context, .ok = m.ok, .index = m.index});
  forwarded.erase(it);
}

void core::state::register_read(node_id from, read_context context) {
  const pending_read r{.from = from, .context = context, .index = commit, .round = 0};
  if (lease_holds())
    answer_read(r, true, commit);
  else
    leading()->reads.push_back(r);
}

// The time until which a quorum helps no other node become leader (thesis §6.4.1). A joint configuration needs a quorum
// of both halves. Until then, no node with a newer configuration than this log can be elected.
std::uint64_t core::state::lease_until() const {
  const leader_role* l = leading();
  if (l == nullptr || opt.lease_ticks == 0 || commit < l->start) return 0;
  if (l->lease_given_up) return 0;
  return quorum_value(members(), [&](node_id id) { return id == opt.self ? UINT64_MAX : peer(id)->lease_us; });
}

bool core::state::lease_holds() const {
  return clock_us < lease_until();
}

// By this node's clock, the promise began no earlier than the heartbeat left. The lease ends one tick early, because
// the follower counts whole ticks. It is also a tenth shorter, because two clocks may differ by that much
// (options::lease_ticks).
void core::state::take_promise(follower_progress& p, const heartbeat_response& m) {
  if (m.promise_us <= opt.tick_us || m.sent_us > clock_us) return;
  p.lease_us = std::max(p.lease_us, m.sent_us + std::uint64_t{m.promise_us - opt.tick_us} * 9 / 10);
}

void core::state::answer_read(const pending_read& r, bool ok, log_index index) {
  if (r.from == opt.self)
    answered_reads.push_back({.context = r.context, .ok = ok, .index = index});
  else
    send(r.from,
         read_index_response{
             .term = current_term, .context = r.context, .ok = ok, .index = index, .index_term = log.term_at(index)});
}

// All waiting reads share the next round. Until the leader has committed an entry of its own term, its commit index may
// be lower than one that a former leader returned (case 78). Reads wait until then.
void core::state::begin_rounds(leader_role& l) {
  if (l.reads_begun == l.reads.size()) return;
  if (commit < l.start) return;
  ++l.round;
  for (follower_progress& p : peers) p.heartbeat_due = true;
  for (; l.reads_begun < l.reads.size(); ++l.reads_begun) {
    l.reads[l.reads_begun].round = l.round;
    l.reads[l.reads_begun].index = commit;
  }
  finish_rounds(); // a single voter is a quorum
}

void core::state::finish_rounds() {
  leader_role* l = leading();
  if (l == nullptr || l->reads_begun == 0) return;
  const std::uint64_t confirmed =
      quorum_value(members(), [&](node_id id) { return id == opt.self ? l->round : peer(id)->round; });
  std::size_t done = 0;
  for (; done < l->reads_begun && l->reads[done].round <= confirmed; ++done)
    answer_read(l->reads[done], true, l->reads[done].index);
  l->reads.erase(l->reads.begin(), l->reads.begin() + static_cast<std::ptrdiff_t>(done));
  l->reads_begun -= done;
}

void core::state::fail_led_reads() {
  leader_role* l = leading();
  if (l == nullptr) return;
  for (const pending_read& r : l->reads) answer_read(r, false, log_index());
  l->reads.clear();
  l->reads_begun = 0;
}

void core::state::fail_forwarded_reads() {
  for (const forwarded_read& r : forwarded)
    answered_reads.push_back({.context = r.context, .ok = false, .index = log_index()});
  forwarded.clear();
}

void core::state::expire_forwarded_reads() {
  std::size_t expired = 0; // the oldest ones come first
  while (expired < forwarded.size() && now - forwarded[expired].since >= opt.election_ticks) {
    answered_reads.push_back({.context = forwarded[expired].context, .ok = false, .index = log_index()});
    ++expired;
  }
  forwarded.erase(forwarded.begin(), forwarded.begin() + static_cast<std::ptrdiff_t>(expired));
}

} // namespace quorumd::raft
