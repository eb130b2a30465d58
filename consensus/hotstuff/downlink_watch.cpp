#include "consensus/hotstuff/downlink_watch.hpp"

#include <algorithm>

namespace quorumd::hotstuff {
namespace {

constexpr millis hand_over_every{60'000};

} // namespace

void downlink_watch::take(const lane_receipt& r) {
  if (view_.leader() != view_.self || r.origin == view_.self || !view_.members.seat_of(r.origin)) return;
  const batch_pool::run held = view_.pool.run_of(r.origin);
  const std::uint64_t end = held.counted + held.batches.size();
  missing_.erase(missing_.lower_bound({r.origin, 0}), missing_.upper_bound({r.origin, end}));
  for (std::uint64_t sequence = end + 1; sequence <= held.counted + lane_window; ++sequence) {
    const seat_set holders = known_.holders_at(r.origin, sequence);
    if (holders.none()) return;
    missing_batch& m = missing_.try_emplace({r.origin, sequence}, missing_batch{view_.now}).first->second;
    if (m.with_quorum == never && view_.members.is_quorum(holders)) m.with_quorum = view_.now;
  }
}

/// On the origin's narrow uplink, the others take long too. A quarter of a timeout is two round trips.
void downlink_watch::arrived(node_id from, const batch& b) {
  const auto found = missing_.extract({b.origin, b.sequence});
  if (from != b.origin || b.size() <= view_.pool.light_bytes()) return;
  const missing_batch m = found ? found.mapped() : missing_batch();
  const bool is_late = !m.is_resent && m.with_quorum != never &&
                       view_.now - m.with_quorum >= std::max(view_.timeout / 4, 2 * (m.with_quorum - m.announced));
  if (!is_late && b.size() < late_bytes_) return;
  // One lost packet can delay a single batch.
  is_slow_ = is_late && late_bytes_ != 0 && view_.now < late_at_ + hand_over_every;
  late_bytes_ = is_late ? b.size() : 0;
  late_at_ = view_.now;
}

void downlink_watch::stream_lost(node_id origin) {
  for (auto& [batch, m] : missing_) m.is_resent = m.is_resent || batch.first == origin;
}

void downlink_watch::view_changed(bool was_reached) {
  missing_.clear();
  late_bytes_ = 0;
  is_slow_ = false;
  if (was_reached) calm_from_ = view_.now + hand_over_every;
}

bool downlink_watch::should_hand_over() const {
  return is_slow_ && late_at_ >= calm_from_ && view_.leader() == view_.self;
}

} // namespace quorumd::hotstuff
