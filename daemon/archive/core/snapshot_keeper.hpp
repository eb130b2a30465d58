#pragma once

#include "daemon/archive/core/archiver_context.hpp"

namespace quorumd::archive {

/// The state machine that takes snapshots and applies the retention. Both become due by time alone, so it polls.
///
/// A review reads the history's policy and its listing, and removes what has expired. It records the policy only then,
/// because a full store may need the space. The listing also decides whether the chain is whole, so a lost piece causes
/// a new snapshot. No snapshot is stored before its policy.
class snapshot_keeper {
 public:
  explicit snapshot_keeper(archiver_context& context)
      : context_(context)
      , pause_(usual_pause()) {}

  /// Takes the outcome of the last action, and returns the next one. The first call takes an empty answer.
  /// `calendar_ms` is the archiver's own clock.
  [[nodiscard]] action step(result<answer> outcome, std::uint64_t calendar_ms);

 private:
  /// The action in flight.
  enum class state : std::uint8_t { pausing, reading_policy, listing, pruning, recording_policy, storing_snapshot };

  [[nodiscard]] action await(state s, action a);
  [[nodiscard]] action wake();
  [[nodiscard]] action list(const std::optional<policy>& recorded);
  [[nodiscard]] action review(const chains& all, std::uint64_t calendar_ms);
  [[nodiscard]] action record_policy();
  [[nodiscard]] action snapshot_if_due();
  [[nodiscard]] action rest(const result<>& outcome);
  [[nodiscard]] coro::duration usual_pause() const;

  archiver_context& context_;
  state state_ = state::pausing;
  coro::duration pause_;
  std::shared_ptr<branch> branch_; ///< the one that it works on
  coro::time_point review_at_;
  point_id reviewed_point_;
  std::optional<object_name> reviewed_base_; ///< a new seal makes a review due
};

} // namespace quorumd::archive
