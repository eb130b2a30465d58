#include "consensus/hotstuff/batch_pool.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::hotstuff {

void batch_pool::lane::start_timer(millis now) {
  if (since == never && held.contains(head.sequence + 1)) since = now;
}

origin_head batch_pool::lane::run_end() const {
  origin_head end = head;
  for (auto at = held.begin(); at != held.end() && end.precedes(*at->second.batch); ++at)
    end = {at->first, at->second.batch->id};
  return end;
}

void batch_pool::advance(node_id origin, const origin_head& head, millis now, millis credit) {
  lane& l = lanes_[origin];
  if (l.head == head) return;
  const auto counted = static_cast<millis::rep>(std::min(head.sequence - l.head.sequence, window));
  // The leader can have known only the run. If the origin has forked from it, the timer begins again.
  const auto last = l.held.find(head.sequence);
  const bool was_run =
      last != l.held.end() && last->second.batch->id == head.id && head.sequence <= l.run_end().sequence;
  const millis earned = was_run ? std::min(now, l.since + credit * counted) : now;
  l.head = head;
  std::erase_if(l.held, [&](const auto& b) { return b.first <= head.sequence + 1 && !head.precedes(*b.second.batch); });
  l.since = never;
  if (!l.held.contains(head.sequence + 1)) return;
  waiting& next = l.held.begin()->second;
  l.since = std::max(earned, next.came);
  next.passed = false; // it may have been beyond the window of a leader that lagged
}

void batch_pool::keep_only(const std::vector<node_id>& origins) {
  std::erase_if(lanes_, [&](const auto& l) { return std::ranges::count(origins, l.first) == 0; });
}

bool batch_pool::wants(const batch& b, bool from_origin) const {
  const auto found = lanes_.find(b.origin);
  if (found == lanes_.end()) return false;
  const lane& l = found->second;
  const origin_head end = l.run_end();
  if (b.sequence > l.head.sequence + window) return false;
  if (b.sequence <= end.sequence + 1) return end.precedes(b);
  const auto rival = l.held.find(b.sequence);
  return rival == l.held.end() || (from_origin && rival->second.batch->id != b.id);
}

void batch_pool::add(batch_ref b, millis now) {
  lane& l = lanes_.at(b->origin);
  const std::uint64_t sequence = b->sequence;
  l.held[sequence] = {std::move(b), now};
  std::size_t sum = 0;
  auto kept = l.held.begin();
  while (kept != l.held.end() && (sum += kept->second.batch->size()) <= lane_bytes_max) ++kept;
  l.held.erase(kept, l.held.end());
  l.start_timer(now);
}

bool batch_pool::holds(const batch& b) const {
  const auto l = lanes_.find(b.origin);
  if (l == lanes_.end()) return false;
  const auto found = l->second.held.find(b.sequence);
  return found != l->second.held.end() && found->second.batch->id == b.id &&
         found->second.batch->signed_by == b.signed_by;
}

std::vector<batch_ref> batch_pool::select(std::span<const block_ref> uncommitted) const {
  struct turn {
    const lane* of;
    origin_head head; ///< if the uncommitted blocks are committed
  };
  std::vector<turn> turns;
  for (const auto& [origin, l] : lanes_) {
    if (l.held.empty()) continue;
    turn& t = turns.emplace_back(turn{&l, l.head});
    for (const block_ref& earlier : uncommitted)
      for (const batch_ref& b : earlier->batches)
        if (b->origin == origin && t.head.precedes(*b)) t.head = {b->sequence, b->id};
  }
  std::ranges::stable_sort(turns, {}, [](const turn& t) { return t.of->since; });
  std::vector<batch_ref> chosen;
  std::size_t room = block_bytes_max;
  for (bool more = true; std::exchange(more, false);)
    for (turn& t : turns) {
      const auto next = t.of->held.find(t.head.sequence + 1);
      if (next == t.of->held.end()) continue;
      const batch_ref& b = next->second.batch;
      if (!t.head.precedes(*b) || b->size() > room || chosen.size() == block_batches_max) continue;
      room -= b->size();
      t.head = {b->sequence, b->id};
      chosen.push_back(b);
      more = true;
    }
  return chosen;
}

std::vector<batch_ref> batch_pool::all_of(node_id origin) const {
  std::vector<batch_ref> all;
  if (const auto l = lanes_.find(origin); l != lanes_.end())
    for (const auto& [sequence, w] : l->second.held) all.push_back(w.batch);
  return all;
}

millis batch_pool::waits_since(node_id origin) const {
  const auto l = lanes_.find(origin);
  return l == lanes_.end() ? never : l->second.since;
}

millis batch_pool::others_wait_since(node_id except) const {
  millis first = never;
  for (const auto& [origin, l] : lanes_)
    if (origin != except) first = std::min(first, l.since);
  return first;
}

void batch_pool::restart_timers(millis now) {
  for (auto& [origin, l] : lanes_) {
    if (l.since != never) l.since = now;
    for (auto& [sequence, w] : l.held) w.came = now;
  }
}

std::vector<batch_ref> batch_pool::take_unpassed(node_id origin) {
  std::vector<batch_ref> due;
  const auto l = lanes_.find(origin);
  if (l == lanes_.end()) return due;
  const std::uint64_t last = l->second.run_end().sequence;
  for (auto& [sequence, w] : l->second.held)
    if (sequence <= last && !std::exchange(w.passed, true)) due.push_back(w.batch);
  return due;
}

millis batch_pool::unpassed_since(node_id origin) const {
  const auto l = lanes_.find(origin);
  if (l == lanes_.end()) return never;
  const std::uint64_t last = l->second.run_end().sequence;
  for (const auto& [sequence, w] : l->second.held)
    if (sequence <= last && !w.passed) return w.came;
  return never;
}

void batch_pool::pass_again() {
  for (auto& [origin, l] : lanes_)
    for (auto& [sequence, w] : l.held) w.passed = false;
}

} // namespace quorumd::hotstuff
