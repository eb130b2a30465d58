#pragma once

#include "consensus/hotstuff/availability.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

namespace quorumd::hotstuff {

/// Notices that this leader receives heavy batches much later than a quorum. Their writes wait for it, so it should
/// hand over. A faulty origin can fake that by sending slowly, so a leader does it only after a minute without a view
/// change.
class downlink_watch {
 public:
  downlink_watch(const core_view& v, const availability& a)
      : view_(v)
      , known_(a) {}

  /// Call it once `availability` has the receipt.
  void take(const lane_receipt& r);
  void arrived(node_id from, const batch& b);
  /// The origin's batches are late because they are sent again.
  void stream_lost(node_id origin);
  /// `was_reached`: the last leader had a stream to this member, so it may have handed over.
  void view_changed(bool was_reached);

  [[nodiscard]] bool should_hand_over() const;

 private:
  struct missing_batch {
    millis announced{};
    millis with_quorum = never; ///< without this member
    bool is_resent = false;
  };

  const core_view& view_;
  const availability& known_;
  std::map<std::pair<node_id, std::uint64_t>, missing_batch> missing_; ///< by origin and sequence number
  std::size_t late_bytes_ = 0; ///< the size of the last late batch; 0: one as large has come in time since
  millis late_at_{};
  bool is_slow_ = false;
  millis calm_from_{};
};

} // namespace quorumd::hotstuff
