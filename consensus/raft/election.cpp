#include "consensus/raft/state.hpp"

#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace quorumd::raft {
namespace {

// Maximum delay of a pre-vote after the stream to the leader broke. It spreads the followers' elections, and is short
// compared with any timeout.
constexpr std::uint32_t reset_delay_ticks_max = 5;

// Election timeouts grow at most to 2^4 times the first one. That is enough for disks that take seconds, and limits how
// long a node stays idle after its messages were lost.
constexpr std::uint32_t doublings_max = 4;

// A leader gives way only to a disk that is faster by this factor. On equal disks a single write may take two or three
// times as long, because it may wait for another one.
constexpr std::uint64_t faster_times = 4;

} // namespace

void core::state::tick() {
  ++now;
  if (leader_role* l = leading()) {
    tick_leader(*l);
    return;
  }
  expire_forwarded_reads();
  if (hard_state_in_flight()) {
    // This node's vote or vote request has not left yet, so its election timer stands still. The disks of the other
    // voters may be as slow, so they get the same time again.
    election_due += disk_stalled() ? 1 : 2;
    return;
  }
  // A node with a stalled disk could not store its vote, so it leaves the election to others.
  if (now < election_due || now < yields_until || promised() || !promotable() || disk_stalled()) return;
  pre_campaign();
}

/// Conservative: a tick that may have an effect is never quiet.
std::uint32_t core::state::quiet_ticks() const {
  const auto before = [this](std::uint64_t tick) { // ticks until just before `tick`, which has an effect
    return tick <= now ? 0 : static_cast<std::uint32_t>(std::min<std::uint64_t>(tick - now - 1, patience));
  };
  // A second write's time counts from the tick at which the first ends, so the ticks must be current then.
  if (hard_state_in_flight() || writes.begun().value() > writes.finished().value() + 1) return 0;
  const leader_role* l = leading();
  if (l == nullptr) {
    const std::uint32_t quiet = promotable() ? before(std::max(election_due, promised_until)) : patience;
    return forwarded.empty() ? quiet : std::min(quiet, before(forwarded.front().since + opt.election_ticks));
  }
  if (l->transferee || !l->departing.empty() || witnesses_ignored) return 0;
  if (!witnesses.empty() && commit != log.last_index()) return 0; // a lagging follower may delay a commit
  std::uint32_t quiet = before(now + std::min(heartbeat_interval, l->heartbeat_within) - l->heartbeat_elapsed);
  if (const auto since = writes.waiting_since()) quiet = std::min(quiet, before(*since + opt.disk_stall_ticks + 1));
  for (const follower_progress& p : peers)
    if (const std::uint64_t heard = std::max(l->since, p.heard_at); now - heard <= patience)
      quiet = std::min(quiet, before(heard + patience + 1));
  return quiet;
}

// The voter with the longest log among those whose disks finished the leader's oldest pending write much faster. None
// if all disks are slow: another leader would serve no better, and each election costs several writes.
node_id core::state::faster_disk() const {
  const write_tracker::in_flight* own = writes.oldest();
  if (own == nullptr) return {};
  const std::uint64_t waits = now - *writes.waiting_since();
  // A write of the commit index alone has no counterpart at the others, so the next entry stands in for it.
  const log_index compared = std::max(own->last, writes.durable().next());
  std::vector<node_id> others;
  for (const follower_progress& p : peers)
    if (p.match() < compared || faster_times * p.write_ticks > waits) others.push_back(p.id());
  return transfer_target(others);
}

void core::state::tick_leader(leader_role& l) {
  if (disk_stalled()) {
    if (const node_id target = faster_disk()) {
      const term own = current_term;
      step_down();
      send(target, timeout_now{own});
      return;
    }
  }
  const bool quorum = quorum_holds(members(), [&](node_id id) {
    if (id == opt.self) return true;
    if (witnesses_ignored && witnessed(id)) return false;
    const follower_progress* p = peer(id);
    return now - std::max(l.since, p->heard_at) <= patience;
  });
  if (!quorum) {
    step_down();
    return;
  }
  if (l.transferee && now - l.transfer_since >= opt.election_ticks) l.transferee = node_id();
  release_departed(l);
  look_at_laggards(l);
  if (leading() == nullptr) return; // it led its own removal
  finish_change();
  if (leading() == nullptr) return;
  if (++l.heartbeat_elapsed >= std::min(heartbeat_interval, l.heartbeat_within)) {
    l.heartbeat_elapsed = 0;
    l.heartbeat_within = heartbeat_interval;
    for (follower_progress& p : peers)
      if (p.needs_heartbeat(now) || opt.lease_ticks != 0 || punctual) p.heartbeat_due = true;
  }
}

void core::state::align_heartbeats(std::uint64_t tick) {
  leader_role* l = leading();
  if (l == nullptr || l->heartbeat_within < heartbeat_interval) return;
  l->heartbeat_elapsed = std::max(l->heartbeat_elapsed, static_cast<std::uint32_t>(tick % heartbeat_interval));
}

void core::state::set_timing(std::uint32_t patience_ticks, std::uint32_t heartbeat_ticks) {
  QUORUMD_INVARIANT(patience_ticks > 0 && heartbeat_ticks > 0, "timers last at least a tick");
  const std::uint32_t before = std::exchange(patience, std::max(patience_ticks, opt.lease_ticks));
  heartbeat_interval = heartbeat_ticks;
  punctual = true;
  // More patience counts at once. Less counts from the leader's next message on.
  if (patience > before && known_leader()) election_due += patience - before;
}

// An election needs round trips and writes, which the lateness of heartbeats does not show. So only a node that knows
// its leader waits less than the configured time.
std::uint32_t core::state::election_timeout() const {
  return known_leader() ? patience : std::max(patience, opt.election_ticks);
}

// A factor for election timeouts. It is 1, and doubles for each term that ended without a leader. The voters' disks may
// need more time, and so may the candidate's own disk before the others hear of its candidature.
std::uint32_t core::state::backoff() const {
  const std::uint64_t terms = current_term - led_term; // the first one is under way, or would be the next one
  if (terms <= 1) return 1;
  return std::uint32_t{1} << std::min<std::uint64_t>(terms - 1, doublings_max);
}

void core::state::reset_election_timer() {
  election_due = now + election_timeout() + random.below(election_timeout() * backoff());
}

void core::state::forget_leader_soon(node_id id) {
  auto* f = std::get_if<follower_role>(&role);
  if (f == nullptr || f->leader != id) return;
  f->leader = node_id();
  fail_forwarded_reads();
  election_due = now + 1 + random.below(reset_delay_ticks_max);
}

void core::state::pre_campaign() {
  fail_forwarded_reads();
  role = pre_candidate_role{};
  reset_election_timer();
  std::get<pre_candidate_role>(role).votes.record(opt.self, true);
  for (const follower_progress& p : peers) ask_for_vote(p.id());
  count_votes();
}

// Also called when a new stream to the voter opens, because the request may have been lost with the old one.
void core::state::ask_for_vote(node_id voter) {
  const bool pre = std::holds_alternative<pre_candidate_role>(role);
  const auto* candidate = std::get_if<candidate_role>(&role);
  if ((!pre && candidate == nullptr) || !is_voter(members(), voter)) return;
  if (pre && witnesses_ignored && witnessed(voter)) return;
  const vote_request request{.term = pre ? current_term.next() : current_term,
                             .last_index = log.last_index(),
                             .last_term = log.last_term(),
                             .pre_vote = pre,
                             .transfer = !pre && candidate->transfer};
  if (pre)
    send(voter, request);
  else
    send_with_hard_state(voter, request);
}

void core::state::campaign(bool transfer) {
  become_follower(current_term.next(), node_id());
  vote = opt.self;
  hard_dirty = true;
  role = candidate_role{.votes = {}, .transfer = transfer};
  election_due += std::uint64_t{election_timeout()} * (backoff() - 1);
  for (const follower_progress& p : peers) ask_for_vote(p.id());
}

// The node's own vote counts only once it is durable.
void core::state::self_vote_durable() {
  auto* c = std::get_if<candidate_role>(&role);
  if (c == nullptr || hard_state_in_flight()) return;
  c->votes.record(opt.self, true);
  count_votes();
}

void core::state::count_votes() {
  if (const auto* p = std::get_if<pre_candidate_role>(&role)) {
    const vote_result result = p->votes.result(members());
    if (result == vote_result::won)
      campaign(false);
    else if (result == vote_result::lost)
      step_down();
  } else if (const auto* c = std::get_if<candidate_role>(&role)) {
    const vote_result result = c->votes.result(members());
    if (result == vote_result::won)
      become_leader();
    else if (result == vote_result::lost)
      step_down();
  }
}

void core::state::become_follower(term t, node_id leader) {
  QUORUMD_INVARIANT(t >= current_term, "the term never falls");
  fail_led_reads();
  if (t > current_term || known_leader() != leader) fail_forwarded_reads();
  if (t > current_term) {
    current_term = t;
    vote = node_id();
    hard_dirty = true;
    // Unsent answers to the leader or a candidate of the former term are obsolete.
    ack.reset();
    with_hard_state.clear();
  }
  role = follower_role{leader};
  leader_heard = now;
  reset_election_timer();
}

void core::state::become_leader() {
  QUORUMD_INVARIANT(vote == opt.self, "a leader voted for itself");
  led_term = current_term;
  rebuild_peers();
  for (follower_progress& p : peers) p.reset(log.last_index());
  leader_role l;
  l.start = log.last_index().next();
  l.since = now;
  l.heartbeat_within = heartbeat_interval;
  role = std::move(l);
  std::array<std::byte, 8> name{};
  store_le(name.data(), opt.seed + current_term.value());
  entry start = entry::make(opt.group, current_term, log.last_index().next(), entry_kind::leader_start,
                            std::span(name).first(opt.names_terms ? name.size() : 0));
  leading()->uncommitted_bytes = start.encoded().size();
  log.append(std::move(start));
}

void core::state::step_down() {
  become_follower(current_term, node_id());
}

bool core::state::in_lease() const {
  if (leading() != nullptr) return true; // a leader leads only as long as check-quorum permits
  const auto* f = std::get_if<follower_role>(&role);
  return f != nullptr && f->leader && now - leader_heard < patience;
}

// The leader of joined_term had committed the entry joined_at. A log that ends in that term or later, at or after that
// entry, comes from that leader or a later one. So it holds the entry (thesis §3.6.3).
bool core::state::has_forgotten(log_index last, term last_term) const {
  if (log_position{last_term, last} < lost) return true;
  if (commit >= opt.joined_at) return false;
  return !opt.joined_term || last < opt.joined_at || last_term < opt.joined_term;
}

bool core::state::up_to_date(log_index last, term last_term) const {
  if (last_term != log.last_term()) return last_term > log.last_term();
  return last >= log.last_index();
}

bool core::state::grant_waits(node_id candidate) const {
  const auto grants = [&](const outgoing& o) {
    const auto* r = std::get_if<vote_response>(&o.message);
    return o.to == candidate && r != nullptr && r->term == current_term && !r->pre_vote && r->granted;
  };
  return std::any_of(with_hard_state.begin(), with_hard_state.end(), grants) ||
         std::any_of(held.begin(), held.end(), [&](const held_message& h) { return grants(h.what); });
}

// A follower has answered with a later term. It may have no leader either, like a member whose log has lost its end.
// The others would wait a whole timeout, so this node asks at once. They refuse the pre-vote if they have a new leader.
void core::state::yield_to_term(term later) {
  const bool asks_again = leading() != nullptr && !leading()->transferee;
  become_follower(later, node_id());
  if (asks_again) election_due = now + 1;
}

void core::state::receive(node_id from, const vote_request& m) {
  // A leader asks for a later term only after it has stepped down, so it needs this node's loyalty no more.
  if (m.term > current_term && known_leader() == from) step_down();
  if (m.pre_vote) {
    receive_pre_vote(from, m);
    return;
  }
  if (m.term > current_term) {
    if ((in_lease() || promised()) && !m.transfer) return; // ignore both the vote and the term (thesis §4.2.3)
    become_follower(m.term, node_id());
  }
  if (m.term < current_term) {
    tell_term(from);
    return;
  }
  const bool free = !vote || vote == from;
  const bool bound = promised() && !m.transfer;
  if (!free || bound || has_forgotten(m.last_index, m.last_term) || !up_to_date(m.last_index, m.last_term)) {
    send(from, vote_response{.term = current_term, .pre_vote = false, .granted = false});
    return;
  }
  if (vote != from) hard_dirty = true;
  vote = from;
  reset_election_timer();
  if (grant_waits(from)) return; // one answer is enough, even if the candidate asks again while the disk is slow
  send_with_hard_state(from, vote_response{.term = current_term, .pre_vote = false, .granted = true});
}

// Answers whether this node would vote for the sender. Changes nothing but this node's own candidature (thesis §9.6).
void core::state::receive_pre_vote(node_id from, const vote_request& m) {
  const bool free = m.term > current_term || (m.term == current_term && (!vote || vote == from) && !known_leader());
  const bool recent = up_to_date(m.last_index, m.last_term);
  // While this node stores its vote for another candidate, that candidate's election is under way.
  const bool voting = hard_state_in_flight() && vote && vote != from;
  const bool granted =
      free && !in_lease() && !promised() && !voting && recent && !has_forgotten(m.last_index, m.last_term);
  if (!granted && m.term <= current_term) {
    tell_term(from);
    return;
  }
  send(from, vote_response{.term = granted ? m.term : current_term, .pre_vote = true, .granted = granted});
  // If two nodes ask each other, the one with the lower id gives up. Otherwise each would soon vote for itself, and
  // neither would win.
  if (granted && std::holds_alternative<pre_candidate_role>(role) && from > opt.self) step_down();
}

void core::state::receive(node_id from, const vote_response& m) {
  const bool granted_pre_vote = m.pre_vote && m.granted; // its term is that of the request
  if (m.term > current_term && !granted_pre_vote) {
    become_follower(m.term, node_id());
    return;
  }
  if (auto* p = std::get_if<pre_candidate_role>(&role); p != nullptr && m.pre_vote) {
    if (m.term != (m.granted ? current_term.next() : current_term)) return;
    p->votes.record(from, m.granted);
  } else if (auto* c = std::get_if<candidate_role>(&role); c != nullptr && !m.pre_vote) {
    if (m.term != current_term) return;
    c->votes.record(from, m.granted);
  } else {
    return;
  }
  count_votes();
}

void core::state::receive(node_id from, const timeout_now& m) {
  if (m.term > current_term) become_follower(m.term, from);
  if (m.term != current_term || leading() != nullptr || !promotable()) return;
  if (std::holds_alternative<candidate_role>(role)) return;
  campaign(true);
}

} // namespace quorumd::raft
