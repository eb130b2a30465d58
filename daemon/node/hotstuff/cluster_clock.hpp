#pragma once

#include "consensus/hotstuff/committee.hpp"
#include "coro/clock.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>

namespace quorumd::node {

/// The time that this member signs. A wrong time stays in the log after its clock is fixed, so the member first
/// compares its calendar with the others: at its start, after a jump, and every ten seconds. It takes their time if
/// more than a third of the weight, and most of the weight that has answered, contradict it in one direction. So faulty
/// members alone cannot move it. No part of the replicated state.
class cluster_clock {
 public:
  explicit cluster_clock(node_id self)
      : self_(self) {}

  /// Takes a reading of the machine's two clocks. The other functions refer to the last one.
  void read(coro::time_point now, std::uint64_t calendar_ms);
  [[nodiscard]] bool wants_round() const;
  /// The caller asks these members for their calendars. Returns the number that the answers must have.
  [[nodiscard]] std::uint64_t begin_round(const hotstuff::committee& members, std::span<const node_id> asked);
  void answered(node_id from, std::uint64_t round, std::uint64_t calendar_ms);

  /// Batches wait until a quorum has answered. Returns when to read the clocks again, if they wait.
  [[nodiscard]] std::optional<coro::time_point> waits_until() const;
  /// The corrected time of the last reading for which no batch had to wait.
  [[nodiscard]] std::uint64_t now_ms() const { return time_ms_; }

 private:
  /// How far another calendar is ahead. The delay of messages makes it an interval.
  struct offset {
    std::int64_t least_ms = 0;
    std::int64_t most_ms = 0;
  };

  void settle();
  [[nodiscard]] bool has_heard_enough() const;
  [[nodiscard]] std::uint64_t weight_where(const auto& holds) const;
  [[nodiscard]] std::int64_t correction() const;

  node_id self_;
  coro::time_point now_;
  std::int64_t calendar_ms_ = 0;
  std::int64_t correction_ms_ = 0;
  std::uint64_t time_ms_ = 0;
  bool is_compared_ = false; ///< since the start or the last jump
  coro::duration spacing_{}; ///< from the last round to the next

  // The last round:
  std::uint64_t round_ = 0;
  coro::time_point began_;
  std::int64_t began_ms_ = 0; ///< by the calendar
  hotstuff::committee members_;
  std::map<node_id, std::optional<offset>> answers_; ///< with this member's own; empty: the round is over
};

} // namespace quorumd::node
