#pragma once

#include "consensus/hotstuff/core_view.hpp"

namespace quorumd::hotstuff {

/// Gets each light batch to the leader before the batch's timer may end the view. So an origin cannot depose a correct
/// leader. In an epoch whose blocks carry their batches, all batches are light, and they travel only this way.
class leader_relay {
 public:
  explicit leader_relay(const core_view& v)
      : view_(v) {}

  void submitted(const batch_ref& own);
  /// The leader or its stream is new.
  void begin_again();
  void send();
  [[nodiscard]] millis due() const;

 private:
  [[nodiscard]] millis share_own_at() const;
  [[nodiscard]] millis pass_at(node_id origin) const;

  const core_view& view_;
  bool leader_lacks_own_ = false;
  millis own_shared_at_{}; ///< when this member's batches went to all members last
};

} // namespace quorumd::hotstuff
