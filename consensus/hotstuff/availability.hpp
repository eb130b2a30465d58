#pragma once

#include "consensus/hotstuff/core_view.hpp"
#include "consensus/hotstuff/vote_record.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace quorumd::hotstuff {

/// Knows from receipts which members hold which batches, and decides when a heavy batch is ready for a block. A receipt
/// is only its sender's word. So it changes when a batch is ordered, and never whether a member may vote.
class availability {
 public:
  /// The first batch of a lane that this member should get from others than its origin.
  struct gap {
    std::uint64_t sequence = 0; ///< 0: none
    std::vector<node_id> holders{};
  };

  availability(const core_view& v, const vote_record& votes)
      : view_(v)
      , votes_(votes) {}

  void take(node_id from, const lane_receipt& r);
  /// The member's stream has ended.
  void forget(node_id member);
  /// Forgets the members that have left.
  void begin_epoch();
  /// Tells the pool how far each lane has spread. Call it again at due().
  void rate_lanes();
  [[nodiscard]] millis due() const { return due_; }

  [[nodiscard]] bool holds(node_id member, const batch& b) const;
  /// Whether the member neither holds the batch, nor has passed its sequence number.
  [[nodiscard]] bool lacks(node_id member, const batch& b) const;
  /// The members whose receipts list a batch with this number, including its origin.
  [[nodiscard]] seat_set holders_at(node_id origin, std::uint64_t sequence) const;
  /// The members that ask this one for batches of the origin.
  [[nodiscard]] std::vector<node_id> askers(node_id origin) const;
  [[nodiscard]] gap gap_in(const batch_pool::run& r) const;
  /// Whether a heavy batch has lately waited long for this member, while others held it. Only the leader and the
  /// batch's origin know.
  [[nodiscard]] bool is_awaited(node_id member) const;

 private:
  /// One member's part of a lane.
  struct stock {
    std::uint64_t counted = 0;
    std::map<std::uint64_t, digest> ids; ///< by sequence number
    node_id asks;

    [[nodiscard]] bool has(std::uint64_t sequence, const digest& id) const {
      const auto found = ids.find(sequence);
      return found != ids.end() && found->second == id;
    }
  };
  /// How a heavy batch spreads.
  struct progress {
    millis announced = never;       ///< this member has learned of it
    digest id{};                    ///< the other fields are about this batch
    millis delivered = never;       ///< a member besides its origin holds it
    millis with_quorum = never;     ///< a quorum holds it
    millis grace{};                 ///< from then on, for the other members to get it too
    std::vector<node_id> awaited{}; ///< they lack it, and it is not ready
  };
  struct lane {
    std::map<node_id, stock> stocks;
    std::map<std::uint64_t, progress> spread; ///< by sequence number
  };

  [[nodiscard]] const stock* stock_of(node_id member, node_id origin) const;
  /// Without this member and the origin.
  [[nodiscard]] seat_set holders_of(node_id origin, std::uint64_t sequence, const digest& id) const;
  /// With this member and the origin.
  [[nodiscard]] seat_set all_holders_of(const batch& b) const;
  [[nodiscard]] bool is_worth_pulling(const batch_pool::run& r, std::uint64_t sequence, const digest& id) const;
  [[nodiscard]] batch_pool::rating rate(lane& l, const batch_pool::run& r);
  [[nodiscard]] progress& progress_of(lane& l, const batch& b) const;
  /// When the batch stops waiting for the members that lack it.
  [[nodiscard]] millis ready_at(const batch& b, const progress& p, seat_set holders) const;
  /// Notes for whom the batch waits, and returns whether it does.
  [[nodiscard]] bool awaits_member(const batch& b, progress& p, seat_set holders);
  /// A correct member asks for a missing batch after two timeouts.
  [[nodiscard]] millis time_to_ask() const { return view_.timeout * 5 / 2; }

  const core_view& view_;
  const vote_record& votes_;
  std::map<node_id, lane> lanes_; ///< by origin
  std::map<node_id, millis> awaited_until_;
  millis due_ = never;
};

} // namespace quorumd::hotstuff
