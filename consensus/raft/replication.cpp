#include "consensus/raft/state.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::raft {
namespace {

// Size of one load for a follower that reads from the durable log, as a multiple of an append.
constexpr std::size_t load_appends = 4;

// Maximum bytes of entries in a repeated probe. On a slow line heartbeats overtake large messages, and the answer to
// each heartbeat would send the same entries again.
constexpr std::size_t repeated_bytes_max = 1024;

} // namespace

boost::system::result<proposed, propose_error> core::state::propose(std::span<proposal> batch) {
  leader_role* l = leading();
  if (l == nullptr) return propose_error::not_leader;
  // A leader that the newest configuration removes could not answer: it steps down once that configuration is
  // committed.
  if (l->transferee || !is_voter(members(), opt.self)) return propose_error::transferring;
  std::size_t bytes = 0;
  for (const proposal& p : batch) bytes += p.encoded_bytes();
  // A batch that is larger than the limit passes if nothing else is uncommitted.
  if (l->uncommitted_bytes != 0 && l->uncommitted_bytes + bytes > opt.uncommitted_bytes_max)
    return propose_error::too_much;
  const proposed where{.term = current_term, .first = log.last_index().next()};
  for (proposal& p : batch) log.append(std::move(p).seal(opt.group, current_term, log.last_index().next()));
  l->uncommitted_bytes += bytes;
  return where;
}

// Notes that the sender answered, and returns its progress. Null if the answer does not belong to this leadership.
follower_progress* core::state::answered(node_id from, term t, std::uint64_t round) {
  if (t > current_term) yield_to_term(t);
  leader_role* l = leading();
  if (l == nullptr || t < current_term || round > l->round) return nullptr;
  follower_progress* p = peer(from);
  if (p == nullptr) return nullptr;
  p->heard = true;
  p->heard_at = now;
  p->round = std::max(p->round, round);
  return p;
}

void core::state::receive(node_id from, const append_response& m) {
  follower_progress* p = answered(from, m.term, m.round);
  if (p == nullptr) return;
  if (!m.accepted) {
    // The leader's log may contain the conflicting term too. Then the logs may match up to the end of that term here.
    const log_index own_end = m.conflict_term ? log.last_of_term(m.conflict_term) : log_index();
    const log_index hint = own_end ? std::min(own_end.next(), m.rejected) : m.conflict_index;
    (void)p->refused(m.rejected, hint);
  } else if (m.match <= log.last_index()) {
    const log_index before = p->match();
    p->accepted(m.match, log.first_index());
    if (p->match() != before) time_write(*p);
    advance_commit();
    if (leading() == nullptr) return; // it stepped down after its own removal
    tell_transferee();
  }
  finish_rounds();
}

void core::state::time_write(follower_progress& p) const {
  if (const auto tick = writes.handed_out(p.match())) p.write_ticks = now - *tick;
}

void core::state::receive(node_id from, const heartbeat_response& m) {
  follower_progress* p = answered(from, m.term, m.round);
  if (p == nullptr) return;
  p->heartbeat_answered();
  take_promise(*p, m);
  finish_rounds();
}

bool core::state::witnessed(node_id id) const {
  return std::ranges::contains(witnesses, id);
}

// The last index for which the voter's acknowledgement counts. A witness counts only for entries that another member
// with data also holds, as long as such a member keeps up.
log_index core::state::held_with_data(node_id voter) const {
  if (voter == opt.self) return writes.durable();
  const log_index match = peer(voter)->match();
  if (witnesses.empty() || !witnessed(voter)) return match;
  // Not the patience: with less of it, a write would count sooner with one machine's data.
  const std::uint32_t waits = opt.election_ticks;
  std::optional<log_index> furthest;
  for (const follower_progress& p : peers) {
    const bool keeps_up = p.heard && now - p.heard_at <= waits && now - p.near_at <= waits;
    if (keeps_up && !witnessed(p.id()) && is_voter(members(), p.id()))
      furthest = std::max(furthest.value_or(p.match()), p.match());
  }
  return furthest ? std::min(match, *furthest) : match;
}

// A follower is near if it has everything that the log held half an election timeout ago, or slightly earlier.
void core::state::look_at_laggards(leader_role& l) {
  if (witnesses.empty()) return;
  for (follower_progress& p : peers)
    if (p.match() >= l.end_before) p.near_at = now;
  if (now - l.end_seen >= opt.election_ticks / 2) {
    l.end_before = log.last_index();
    l.end_seen = now;
  }
  advance_commit(); // commits no longer wait for a follower that fell back
}

// The last index that a quorum holds durably.
log_index core::state::acknowledged_by_quorum() const {
  const auto value_of = [&](node_id id) { return held_with_data(id).value(); };
  return log_index(quorum_value(members(), value_of));
}

// A leader counts acknowledgements only for entries of its own term. Earlier entries are committed with them (paper
// §5.4.2).
void core::state::advance_commit() {
  if (leading() == nullptr) return;
  const log_index reached = acknowledged_by_quorum();
  if (reached <= commit) return;
  if (log.term_at(reached) != current_term) return;
  commit_to(reached);
  finish_change();
}

bool core::state::transfer(node_id to) {
  leader_role* l = leading();
  if (l == nullptr || to == opt.self || !stays_voter(members(), to) || witnessed(to)) return false;
  if (l->transferee == to) return true;
  l->transferee = to;
  l->transfer_since = now;
  l->transfer_told = false;
  tell_transferee();
  return true;
}

void core::state::tell_transferee() {
  leader_role* l = leading();
  if (!l->transferee || l->transfer_told) return;
  if (peer(l->transferee)->match() != log.last_index()) return;
  l->transfer_told = true;
  if (std::ranges::count(unfit, opt.self) != 0) yield_election(*l);
  l->lease_given_up = true; // permanent, because the message may arrive after the transfer was given up
  send(l->transferee, timeout_now{current_term});
}

// An unfit node with a fast disk would overtake successors with slow ones, again and again. So it stays out of the
// election, and twice as long if it has just won one anyway. The limit matters if no other node can win.
void core::state::yield_election(const leader_role& l) {
  const std::uint64_t least = std::uint64_t{8} * opt.election_ticks;
  const std::uint64_t most = 8 * least;
  const bool is_first_transfer = !l.lease_given_up;
  if (is_first_transfer) yield_ticks = l.since < yields_until + most ? std::min(2 * yield_ticks, most) : least;
  yield_ticks = std::max(yield_ticks, least);
  yields_until = now + yield_ticks;
}

bool core::state::heard_lately(const follower_progress& p) const {
  return p.heard && now - p.heard_at <= opt.election_ticks;
}

node_id core::state::transfer_target(std::span<const node_id> except) const {
  const follower_progress* best = nullptr;
  const auto among = [](std::span<const node_id> ids, node_id id) { return std::ranges::contains(ids, id); };
  if (leading() != nullptr)
    for (const follower_progress& p : peers)
      if (stays_voter(members(), p.id()) && !witnessed(p.id()) && !among(unfit, p.id()) && heard_lately(p) &&
          !among(except, p.id()) && (best == nullptr || p.match() > best->match()))
        best = &p;
  return best == nullptr ? node_id() : best->id();
}

// Sends everything that is due to the followers.
void core::state::lead(ready& out) {
  leader_role* l = leading();
  begin_rounds(*l);
  for (follower_progress& p : peers) {
    if (std::exchange(p.heartbeat_due, false)) send_heartbeat(p, out, false);
    replicate(p, out);
    if (notice_due(p)) send_notice(p, out);
  }
}

void core::state::send_heartbeat(follower_progress& p, ready& out, bool is_notice) {
  const log_index known = std::min(commit, p.match());
  out.messages.push_back({p.id(), heartbeat{.term = current_term,
                                            .commit = known,
                                            .round = leading()->round,
                                            .sent_us = opt.lease_ticks == 0 ? 0 : clock_us,
                                            .within_us = punctual ? leading()->heartbeat_within * opt.tick_us : 0,
                                            .is_notice = is_notice}});
  p.commit_told = std::max(p.commit_told, known);
}

// The highest commit index that a notice can tell the follower.
log_index core::state::noticeable(const follower_progress& p) const {
  const bool can_append = p.writable && p.next() > log.start_index();
  return std::min(commit, can_append ? p.next().prev() : p.match());
}

// A heartbeat names only acknowledged entries. An empty append can name later ones, because the follower checks its
// log. So a follower that the quorum did not need applies an entry before its own write ends.
void core::state::send_notice(follower_progress& p, ready& out) {
  const log_index known = noticeable(p);
  if (known <= p.match()) return send_heartbeat(p, out, true);
  p.commit_told = known;
  out.messages.push_back({p.id(), append_request{.term = current_term,
                                                 .prev_index = known,
                                                 .prev_term = log.term_at(known),
                                                 .commit = known,
                                                 .round = leading()->round,
                                                 .entries = {},
                                                 .is_notice = true}});
}

// Appends carry the commit index. An idle follower gets it at once in a notice that it does not answer.
bool core::state::notice_due(const follower_progress& p) const {
  return !notices_held && p.state() == follower_progress::state_type::replicate && noticeable(p) > p.commit_told;
}

// A witness gets only entries that a continuing voter with data holds durably. Otherwise the witness could hold the
// longest log, with entries that no electable member has, and would refuse its vote to all of them.
log_index core::state::sendable(const follower_progress& to) const {
  if (witnesses.empty() || !witnessed(to.id())) return log.last_index();
  if (witnesses_ignored) return commit;
  log_index safe = stays_voter(members(), opt.self) ? writes.durable() : log_index();
  for (const follower_progress& p : peers)
    if (!witnessed(p.id()) && stays_voter(members(), p.id())) safe = std::max(safe, p.match());
  return std::min(safe, log.last_index());
}

// Whether lead() would send something.
bool core::state::work_due(const follower_progress& p) const {
  if (p.heartbeat_due || notice_due(p)) return true;
  if (p.paused()) return false;
  if (p.next() <= log.start_index()) return heard_lately(p);
  if (p.wants_probe()) return !p.load.waiting();
  if (p.next() > sendable(p)) return false;
  return p.next() >= log.cache_first() || !p.load.waiting();
}

void core::state::replicate(follower_progress& p, ready& out) {
  if (p.paused()) return;
  if (p.next() <= log.start_index()) {
    if (!heard_lately(p)) return; // the follower does not answer, so a snapshot would not arrive
    p.become_snapshot(snapshot.index);
    out.snapshots.push_back(p.id());
    return;
  }
  while (!p.paused() && (p.wants_probe() || p.next() <= sendable(p)))
    if (!send_append(p, out)) return;
}

// Sends one append with the next entries that fit. Returns false if they must be loaded first.
bool core::state::send_append(follower_progress& p, ready& out) {
  const log_index prev = p.next().prev();
  append_request m{.term = current_term,
                   .prev_index = prev,
                   .prev_term = log.term_at(prev),
                   .commit = commit,
                   .round = leading()->round,
                   .entries = {}};
  std::size_t bytes = 0;
  bool fits = true; // the next entry
  const log_index end = sendable(p);
  log_index next = p.next();
  const bool again = p.probes_again();
  const std::size_t bytes_max = again ? std::min(opt.append_bytes_max, repeated_bytes_max) : opt.append_bytes_max;
  if (!p.window.full()) {
    if (!out.recycled.empty()) {
      m.entries = std::move(out.recycled.back());
      out.recycled.pop_back();
    }
    for (; next <= end; next = next.next()) {
      const entry* e = log.cached(next);
      if (e == nullptr) e = p.load.find(next);
      if (e == nullptr) break;
      const std::size_t size = e->encoded().size();
      if ((again || !m.entries.empty()) && bytes + size > bytes_max) {
        fits = false;
        break;
      }
      bytes += size;
      m.entries.push_back(*e);
    }
    p.load.used(next);
    if (m.entries.empty() && next <= end && fits) {
      if (!p.load.waiting())
        out.loads.push_back(
            p.load.request(++last_ticket, next, log.cache_first().prev(), opt.append_bytes_max * load_appends));
      if (m.entries.capacity() != 0) out.recycled.push_back(std::move(m.entries));
      return false;
    }
  }
  p.sent(next.prev(), bytes);
  p.commit_told = std::max(p.commit_told, std::min(commit, next.prev()));
  out.messages.push_back({p.id(), std::move(m)});
  return true;
}

} // namespace quorumd::raft
