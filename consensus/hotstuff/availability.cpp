#include "consensus/hotstuff/availability.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::hotstuff {
namespace {

/// Batches wait for a member that receives them this fast: 4 Mbit/s. So a faulty member can slow an origin down to it.
constexpr std::size_t awaited_bytes_a_ms = 500;

} // namespace

void availability::take(node_id from, const lane_receipt& r) {
  if (!view_.members.seat_of(r.origin)) return;
  stock& s = lanes_[r.origin].stocks[from];
  std::uint64_t end = r.counted + r.unchanged;
  std::erase_if(s.ids, [&](const auto& each) { return each.first <= r.counted || each.first > end; });
  for (const digest& id : r.ids) s.ids[++end] = id;
  s.counted = r.counted;
  s.asks = r.asks;
  s.heard = view_.now;
  s.keeps_up = s.keeps_up || end >= view_.pool.counted_of(r.origin);
}

void availability::forget(node_id member) {
  for (auto& [origin, l] : lanes_) l.stocks.erase(member);
}

void availability::begin_epoch() {
  const auto has_left = [this](const auto& each) { return !view_.members.seat_of(each.first); };
  std::erase_if(lanes_, has_left);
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
bool availability::has_quorum(const batch& b) const {
  std::uint64_t weight = 0;
  for (const seat& s : view_.members.seats)
    if (s.id == view_.self || s.id == b.origin || !lacks(s.id, b)) weight += s.weight;
  return view_.members.is_quorum(weight);
}

bool availability::awaits_member(lane& l, const batch& b, const quorum_held& q) {
  bool waits = false;
  for (auto& [member, s] : l.stocks) {
    if (!s.keeps_up || member == b.origin || !lacks(member, b)) continue;
    const millis until = std::min(q.since + q.grace, s.asks ? never : std::max(q.since, s.heard) + time_to_ask());
    s.keeps_up = view_.now < until;
    if (s.keeps_up) due_ = std::min(due_, until);
    waits = waits || s.keeps_up;
  }
  return waits;
}

/// The leader may need one grace period to get a batch, and one more for the other members.
batch_pool::rating availability::rate(lane& l, const batch_pool::run& r) {
  batch_pool::rating found{.with_quorum = r.counted + r.light, .ready = r.counted + r.light};
  std::size_t sum = 0;
  for (std::size_t at = r.light; at < r.batches.size() && has_quorum(*r.batches[at]); ++at) {
    const batch& b = *r.batches[at];
    sum += b.size();
    quorum_held& q = l.spread[b.sequence];
    if (q.id != b.id) q = {b.id, view_.now, time_to_ask() + millis(sum / awaited_bytes_a_ms)};
    if (at == 0) found.owed_since = q.since + 2 * q.grace;
    found.with_quorum = b.sequence;
    if (found.ready + 1 == b.sequence && !awaits_member(l, b, q)) found.ready = b.sequence;
  }
  std::erase_if(l.spread, [&](const auto& q) { return q.first <= r.counted || q.first > found.with_quorum; });
  if (r.origin == view_.self) found.with_quorum = 0; // its new batches must replace those from before a restart
  return found;
}

void availability::rate_lanes() {
  due_ = never;
  for (auto& [origin, l] : lanes_) view_.pool.rate(origin, rate(l, view_.pool.run_of(origin)));
}

} // namespace quorumd::hotstuff
