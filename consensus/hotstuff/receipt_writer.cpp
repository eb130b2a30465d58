#include "consensus/hotstuff/receipt_writer.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::hotstuff {
namespace {

constexpr millis light_receipts_every{1000};
/// After so many timeouts without the batch, another holder is asked.
constexpr int source_timeouts = 4;

} // namespace

bool receipt_writer::arrived(node_id from, const batch& b) {
  const auto p = pulls_.find(b.origin);
  if (p == pulls_.end() || (from != b.origin && from != p->second.source)) return from == b.origin;
  p->second.is_relayed = from != b.origin;
  return true;
}

/// The origin has two timeouts for each batch that the others hold, because its streams drift apart.
node_id receipt_writer::choose_source(const batch_pool::run& r) {
  const availability::gap g = known_.gap_in(r);
  if (g.holders.empty()) {
    pulls_.erase(r.origin);
    return {};
  }
  pull& p = pulls_[r.origin];
  const bool has_origin = view_.pace.reaches(r.origin);
  if (std::exchange(p.sequence, g.sequence) != g.sequence) {
    if (!std::exchange(p.is_relayed, false)) p.source = {};
    p.next_at = view_.now + (p.source ? source_timeouts : 2) * view_.timeout;
  }
  if (view_.now >= p.next_at || (p.source ? std::ranges::count(g.holders, p.source) == 0 : !has_origin)) {
    p.source = g.holders[(view_.members.seat_of(view_.self).value_or(0) + p.attempts++) % g.holders.size()];
    p.next_at = view_.now + source_timeouts * view_.timeout;
  }
  return p.source;
}

lane_receipt receipt_writer::difference(const told& before, const batch_pool::run& r, node_id asks) {
  lane_receipt d{.origin = r.origin, .counted = r.counted, .asks = asks};
  for (const batch_ref& b : r.batches) {
    const std::uint64_t at = b->sequence - before.counted - 1;
    if (d.ids.empty() && at < before.ids.size() && before.ids[at] == b->id)
      ++d.unchanged;
    else
      d.ids.push_back(b->id);
  }
  return d;
}

void receipt_writer::send_changes(bool at_once) {
  const auto has_left = [this](const auto& each) { return !view_.members.seat_of(each.first); };
  std::erase_if(pulls_, has_left);
  std::erase_if(told_, has_left);
  receipt changes;
  for (const seat& s : view_.members.seats) {
    const batch_pool::run r = view_.pool.run_of(s.id);
    const told& before = told_[s.id];
    lane_receipt d = difference(before, r, choose_source(r));
    const bool retracts = d.counted + d.unchanged < before.counted + before.ids.size();
    const bool has_heavy = !d.ids.empty() && r.light < r.batches.size();
    const bool is_urgent = retracts || has_heavy || d.asks != before.asks;
    at_once = at_once || is_urgent;
    if (is_urgent || d.counted != before.counted || !d.ids.empty()) changes.lanes.push_back(std::move(d));
  }
  tell_at_ =
      changes.lanes.empty() ? never : std::min(tell_at_, view_.now + (at_once ? millis() : light_receipts_every));
  if (view_.now < tell_at_) return;
  tell_at_ = never;
  for (const lane_receipt& d : changes.lanes)
    told_[d.origin] = {d.counted, difference({}, view_.pool.run_of(d.origin), {}).ids, d.asks};
  view_.out.send(view_.others(), std::move(changes));
}

void receipt_writer::send(bool at_once) {
  if (view_.members.names_batches) send_changes(at_once || !echoes_.empty());
  for (const auto& [member, number] : std::exchange(echoes_, {})) {
    receipt whole{.echo = number};
    for (const auto& [origin, t] : told_) whole.lanes.push_back({origin, t.counted, 0, t.ids, t.asks});
    view_.out.send({member}, std::move(whole));
  }
}

millis receipt_writer::due() const {
  if (!view_.members.names_batches) return never;
  millis first = tell_at_;
  for (const auto& [origin, p] : pulls_) first = std::min(first, p.next_at);
  return first;
}

} // namespace quorumd::hotstuff
