#include "consensus/hotstuff/availability.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::hotstuff {
namespace {

/// The grace period covers a transfer at this rate: 4 Mbit/s.
constexpr std::size_t awaited_bytes_a_ms = 500;
/// A member counts as awaited for so long after a batch has waited for it.
constexpr millis awaited_for{30'000};

} // namespace

void availability::take(node_id from, const lane_receipt& r) {
  if (!view_.members.seat_of(r.origin)) return;
  lane& l = lanes_[r.origin];
  stock& s = l.stocks[from];
  std::uint64_t end = r.counted + r.unchanged;
  std::erase_if(s.ids, [&](const auto& each) { return each.first <= r.counted || each.first > end; });
  for (const digest& id : r.ids) s.ids[++end] = id;
  s.counted = r.counted;
  s.asks = r.asks;
  if (from != r.origin) return;
  const std::uint64_t counted = view_.pool.counted_of(r.origin);
  for (const auto& [sequence, id] : s.ids)
    if (sequence > counted && sequence <= counted + lane_window) l.spread.try_emplace(sequence, progress{view_.now});
}

void availability::forget(node_id member) {
  for (auto& [origin, l] : lanes_) l.stocks.erase(member);
}

void availability::begin_epoch() {
  const auto has_left = [this](const auto& each) { return !view_.members.seat_of(each.first); };
  std::erase_if(lanes_, has_left);
  std::erase_if(awaited_until_, has_left);
  for (auto& [origin, l] : lanes_) std::erase_if(l.stocks, has_left);
}

const availability::stock* availability::stock_of(node_id member, node_id origin) const {
  const auto l = lanes_.find(origin);
  if (l == lanes_.end()) return nullptr;
  const auto found = l->second.stocks.find(member);
  return found == l->second.stocks.end() ? nullptr : &found->second;
}

bool availability::holds(node_id member, const batch& b) const {
  const stock* const s = stock_of(member, b.origin);
  return s != nullptr && s->has(b.sequence, b.id);
}

bool availability::lacks(node_id member, const batch& b) const {
  const stock* const s = stock_of(member, b.origin);
  return s == nullptr || (s->counted < b.sequence && !s->has(b.sequence, b.id));
}

seat_set availability::holders_at(node_id origin, std::uint64_t sequence) const {
  seat_set some;
  for (std::size_t at = 0; at < view_.members.seats.size(); ++at) {
    const stock* const s = stock_of(view_.members.seats[at].id, origin);
    some[at] = s != nullptr && s->ids.contains(sequence);
  }
  return some.any() ? some.set(*view_.members.seat_of(origin)) : some;
}

std::vector<node_id> availability::askers(node_id origin) const {
  std::vector<node_id> all;
  if (const auto l = lanes_.find(origin); l != lanes_.end())
    for (const auto& [member, s] : l->second.stocks)
      if (s.asks == view_.self) all.push_back(member);
  return all;
}

// --- missing batches ---

seat_set availability::holders_of(node_id origin, std::uint64_t sequence, const digest& id) const {
  seat_set some;
  for (const auto& [member, s] : lanes_.at(origin).stocks)
    if (member != origin && s.has(sequence, id)) some.set(*view_.members.seat_of(member));
  return some;
}

/// The rival with more holders spreads.
bool availability::is_worth_pulling(const batch_pool::run& r, std::uint64_t sequence, const digest& id) const {
  const committee& c = view_.members;
  const std::size_t at = sequence - r.counted - 1;
  if (at == r.batches.size()) return !view_.pace.reaches(r.origin) || c.has_correct(holders_of(r.origin, sequence, id));
  if (r.batches[at]->id == id) return false;
  const seat_set theirs = holders_of(r.origin, sequence, id);
  seat_set ours = holders_of(r.origin, sequence, r.batches[at]->id);
  if (const auto own = c.seat_of(view_.self)) ours.set(*own);
  return c.has_correct(theirs) && c.weight_of(theirs) > c.weight_of(ours);
}

availability::gap availability::gap_in(const batch_pool::run& r) const {
  const auto l = lanes_.find(r.origin);
  if (l == lanes_.end() || r.origin == view_.self) return {};
  for (gap g{.sequence = r.counted + r.light + 1}; g.sequence <= r.counted + r.batches.size() + 1; ++g.sequence) {
    for (const auto& [member, s] : l->second.stocks)
      if (const auto id = s.ids.find(g.sequence);
          member != r.origin && id != s.ids.end() && is_worth_pulling(r, g.sequence, id->second))
        g.holders.push_back(member);
    if (!g.holders.empty()) return g;
  }
  return {};
}

// --- readiness ---

/// The origin counts without a receipt. Otherwise it could make a batch ready at some members only.
seat_set availability::all_holders_of(const batch& b) const {
  seat_set some;
  for (std::size_t at = 0; at < view_.members.seats.size(); ++at) {
    const node_id id = view_.members.seats[at].id;
    some[at] = id == view_.self || id == b.origin || !lacks(id, b);
  }
  return some;
}

availability::progress& availability::progress_of(lane& l, const batch& b) const {
  progress& p = l.spread[b.sequence];
  if (p.id != b.id) p = {.announced = p.id == digest() ? std::min(p.announced, view_.now) : view_.now, .id = b.id};
  if (p.delivered == never && (b.origin != view_.self || holders_of(b.origin, b.sequence, b.id).any()))
    p.delivered = view_.now;
  return p;
}

/// The streams of one origin end at about the same time. Without a short wait for them, the leader would send a second
/// copy to each member that is a little late.
millis availability::ready_at(const batch& b, const progress& p, seat_set holders) const {
  if (p.with_quorum == never) return never;
  for (std::size_t at = 0; at < view_.members.seats.size(); ++at) {
    const node_id id = view_.members.seats[at].id;
    // An origin loses its batches in a restart.
    if (id != view_.self && (!votes_.is_dependable(id, view_.now) || lacks(id, b))) holders.reset(at);
  }
  const millis for_stragglers = std::min(p.grace, (p.with_quorum - p.announced) / 2);
  return p.with_quorum + (view_.members.is_quorum(holders) ? for_stragglers : p.grace);
}

bool availability::awaits_member(const batch& b, progress& p, seat_set holders) {
  // A quarter of a timeout is two round trips, so distance alone does not count. To a third member with a slow link,
  // all others would seem late.
  if ((b.origin == view_.self || view_.leader() == view_.self) && p.delivered != never &&
      view_.now >= p.delivered + view_.timeout / 4)
    for (const node_id id : p.awaited) awaited_until_[id] = view_.now + awaited_for;
  p.awaited.clear();
  const millis until = ready_at(b, p, holders);
  for (std::size_t at = 0; at < view_.members.seats.size(); ++at) {
    const seat& s = view_.members.seats[at];
    const bool counts = s.id == view_.leader() || (view_.now < until && (s.weight != 0 || until != never));
    if (counts && !holders[at] && view_.pace.reaches(s.id)) p.awaited.push_back(s.id);
  }
  const bool waits = !p.awaited.empty();
  if (waits && view_.now < until) due_ = std::min(due_, until);
  return waits;
}

bool availability::is_awaited(node_id member) const {
  const auto found = awaited_until_.find(member);
  return found != awaited_until_.end() && view_.now < found->second;
}

/// The leader may need one grace period to get a batch, and one more for the other members.
batch_pool::rating availability::rate(lane& l, const batch_pool::run& r) {
  batch_pool::rating found{.with_quorum = r.counted + r.light, .ready = r.counted + r.light};
  std::size_t sum = 0;
  for (std::size_t at = r.light; at < r.batches.size(); ++at) {
    const batch& b = *r.batches[at];
    const seat_set holders = all_holders_of(b);
    progress& p = progress_of(l, b);
    sum += b.size();
    // A leader cannot propose the batch that it has lost in a restart. So its new batch may replace that one.
    const bool is_lost = b.origin == view_.leader() && b.origin != view_.self && lacks(b.origin, b);
    if (is_lost || found.with_quorum + 1 != b.sequence || !view_.members.is_quorum(holders)) {
      p.with_quorum = never;
    } else {
      if (p.with_quorum == never) {
        p.with_quorum = view_.now;
        p.grace = time_to_ask() + millis(sum / awaited_bytes_a_ms);
      }
      if (at == 0) found.owed_since = p.with_quorum + 2 * p.grace;
      found.with_quorum = b.sequence;
    }
    if (found.ready + 1 == b.sequence && !awaits_member(b, p, holders) && p.with_quorum != never)
      found.ready = b.sequence;
  }
  l.spread.erase(l.spread.begin(), l.spread.upper_bound(r.counted));
  if (r.origin == view_.self) found.with_quorum = 0; // its new batches must replace those from before a restart
  return found;
}

void availability::rate_lanes() {
  due_ = never;
  for (auto& [origin, l] : lanes_) view_.pool.rate(origin, rate(l, view_.pool.run_of(origin)));
}

} // namespace quorumd::hotstuff
