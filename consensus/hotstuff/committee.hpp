#pragma once

#include "consensus/hotstuff/types.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::hotstuff {

struct seat {
  node_id id;
  public_key key{};
  std::uint32_t weight = 0; ///< 0: the member follows and writes, and neither votes nor leads

  friend bool operator==(const seat&, const seat&) = default;
};

/// Positions in committee::seats.
using seat_set = std::bitset<members_max>;

/// The members of one epoch. At least one has a weight.
struct committee {
  epoch_number epoch;
  digest begins_after{}; ///< the last block of the previous epoch; the chain's id in the first epoch
  std::vector<seat> seats;
  std::size_t first_leader = 0; ///< view 1 belongs to this seat, or to the next one with a weight
  /// Origins send their batches to all members, and proposals name them. Otherwise proposals carry them.
  bool names_batches = false;

  [[nodiscard]] std::optional<std::size_t> seat_of(node_id id) const;
  [[nodiscard]] std::size_t leader_seat(view_number v) const;
  [[nodiscard]] node_id leader_of(view_number v) const { return seats[leader_seat(v)].id; }

  [[nodiscard]] std::uint64_t weight_of(seat_set some) const;
  [[nodiscard]] std::uint64_t total() const { return weight_of(seat_set().set()); }
  /// More than two thirds. Two quorums have a correct member in common.
  [[nodiscard]] bool is_quorum(std::uint64_t weight) const;
  [[nodiscard]] bool is_quorum(seat_set some) const { return is_quorum(weight_of(some)); }
  /// More than a third, so at least one of them is correct.
  [[nodiscard]] bool has_correct(seat_set some) const { return 3 * weight_of(some) > total(); }
  /// The highest weight that is less than a third.
  [[nodiscard]] std::uint64_t tolerated() const { return (total() - 1) / 3; }
};

} // namespace quorumd::hotstuff
