#include "consensus/hotstuff/batch_pool.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::hotstuff {

void batch_pool::lane::find_light(std::size_t room, millis now) {
  const std::uint64_t last = run_end().sequence;
  std::size_t sum = 0;
  for (auto& [sequence, w] : held) {
    sum += w.batch->size();
    if (!std::exchange(w.is_light, sequence <= last && sum <= room) && w.is_light) w.came = now;
  }
}

millis batch_pool::lane::waits_since() const {
  if (since == never) return never;
  const waiting& next = held.begin()->second;
  return std::max(since, next.is_light ? next.came : rated.owed_since);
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
  const auto counted = static_cast<millis::rep>(std::min(head.sequence - l.head.sequence, lane_window));
  // The leader can have known only the run. If the origin has forked from it, the timer begins again.
  const auto last = l.held.find(head.sequence);
  const bool was_run =
      last != l.held.end() && last->second.batch->id == head.id && head.sequence <= l.run_end().sequence;
  const millis earned = was_run ? std::min(now, std::min(now, l.waits_since()) + credit * counted) : now;
  l.head = head;
  std::erase_if(l.held, [&](const auto& b) { return b.first <= head.sequence + 1 && !head.precedes(*b.second.batch); });
  l.since = never;
  l.find_light(light_bytes_, now);
  if (!l.held.contains(head.sequence + 1)) return;
  waiting& next = l.held.begin()->second;
  l.since = std::max(earned, next.came);
  next.passed = false; // it may have been beyond the window of a leader that lagged
}

void batch_pool::begin_epoch(const std::vector<node_id>& origins, std::size_t light_bytes, millis now) {
  std::erase_if(lanes_, [&](const auto& l) { return std::ranges::count(origins, l.first) == 0; });
  light_bytes_ = light_bytes;
  for (auto& [origin, l] : lanes_) l.find_light(light_bytes_, now);
}

bool batch_pool::replaces(const lane& l, const batch& b, bool from_origin) const {
  const auto rival = l.held.find(b.sequence);
  if (rival == l.held.end() || rival->second.is_light) return false;
  if (rival->second.batch->id == b.id || rival->second.batch->previous != b.previous) return false;
  if (from_origin) return b.sequence > l.rated.with_quorum;
  std::size_t sum = b.size();
  for (auto at = l.held.begin(); at != rival; ++at) sum += at->second.batch->size();
  return sum <= light_bytes_;
}

bool batch_pool::wants(const batch& b, bool from_origin) const {
  const auto found = lanes_.find(b.origin);
  if (found == lanes_.end()) return false;
  const lane& l = found->second;
  const origin_head end = l.run_end();
  if (b.sequence > l.head.sequence + lane_window) return false;
  if (b.sequence <= end.sequence) return replaces(l, b, from_origin);
  if (b.sequence == end.sequence + 1) return end.precedes(b);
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
  l.find_light(light_bytes_, now);
  if (l.since == never && l.held.contains(l.head.sequence + 1)) l.since = now;
}

batch_ref batch_pool::find(const batch& name) const {
  const auto l = lanes_.find(name.origin);
  if (l == lanes_.end()) return nullptr;
  const auto found = l->second.held.find(name.sequence);
  return found != l->second.held.end() && found->second.batch->id == name.id ? found->second.batch : nullptr;
}

bool batch_pool::holds(const batch& b) const {
  const batch_ref found = find(b);
  return found && found->signed_by == b.signed_by;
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
      if (next == t.of->held.end() || (!next->second.is_light && next->first > t.of->rated.ready)) continue;
      const batch_ref& b = next->second.batch;
      if (!t.head.precedes(*b) || b->size() > room || chosen.size() == block_batches_max) continue;
      room -= b->size();
      t.head = {b->sequence, b->id};
      chosen.push_back(b);
      more = true;
    }
  return chosen;
}

batch_pool::run batch_pool::run_of(node_id origin) const {
  const auto l = lanes_.find(origin);
  if (l == lanes_.end()) return {.origin = origin};
  run r{.origin = origin, .counted = l->second.head.sequence};
  const std::uint64_t last = l->second.run_end().sequence;
  for (const auto& [sequence, w] : l->second.held) {
    if (sequence <= last) r.batches.push_back(w.batch);
    r.light += w.is_light ? 1 : 0;
  }
  return r;
}

std::uint64_t batch_pool::counted_of(node_id origin) const {
  const auto l = lanes_.find(origin);
  return l == lanes_.end() ? 0 : l->second.head.sequence;
}

millis batch_pool::waits_since(node_id origin) const {
  const auto l = lanes_.find(origin);
  return l == lanes_.end() ? never : l->second.waits_since();
}

millis batch_pool::others_wait_since(node_id except) const {
  millis first = never;
  for (const auto& [origin, l] : lanes_)
    if (origin != except) first = std::min(first, l.waits_since());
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
  for (auto& [sequence, w] : l->second.held)
    if (w.is_light && !std::exchange(w.passed, true)) due.push_back(w.batch);
  return due;
}

millis batch_pool::unpassed_since(node_id origin) const {
  const auto l = lanes_.find(origin);
  if (l == lanes_.end()) return never;
  for (const auto& [sequence, w] : l->second.held)
    if (w.is_light && !w.passed) return w.came;
  return never;
}

void batch_pool::pass_again() {
  for (auto& [origin, l] : lanes_)
    for (auto& [sequence, w] : l.held) w.passed = false;
}

} // namespace quorumd::hotstuff
