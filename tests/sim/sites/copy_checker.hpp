#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/marks/mark.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumd::sim {

/// Judges the copy of one prefix by the history of its home. Its functions return a complaint, or an empty text.
class copy_checker {
 public:
  explicit copy_checker(std::string prefix)
      : prefix_(std::move(prefix)) {}

  [[nodiscard]] const std::string& prefix() const { return prefix_; }
  /// The home has applied a new revision.
  void home_is(const kv::store& home, coro::time_point now);
  /// The home is back at that revision of the history that it had after so many losses.
  void home_lost(std::size_t losses, revision after, coro::time_point now);
  /// The copy's cluster has lost its latest marks.
  void copy_lost() {
    mark_.reset();
    held_.clear();
  }

  /// The copy's cluster has applied a new revision. A whole copy equals its home at its mark, and marks only rise.
  /// The copy drops only values that its home has deleted or replaced, or whose loss an operator has accepted.
  [[nodiscard]] std::string copy_is(const kv::store& copy);
  /// The copy at that mark has every change of the home that is older than `age`.
  [[nodiscard]] std::string check_age(revision marked, coro::duration age, coro::time_point now) const;

  [[nodiscard]] const std::optional<link::mark>& mark() const { return mark_; }
  /// Whether the latest mark says that the copy has the home's latest state, and it has.
  [[nodiscard]] bool has_converged() const;
  /// Whether the mark may be from a history that the home has left.
  [[nodiscard]] bool may_stop() const {
    return histories_.size() > 1 && !(mark_ && timelines_.contains(mark_->timeline));
  }
  /// A whole copy that equals its home must continue without an operator.
  [[nodiscard]] bool needs_operator() const {
    return may_stop() && mark_ && !(mark_->whole && held_ == histories_.back().rbegin()->second.held);
  }
  /// Whether the copy only had the keys of a home that returned, and the home has changed them before its present
  /// leader began. A link cannot prove that it may follow that home (docs/reference/replication.md#timelines).
  [[nodiscard]] bool has_lost_its_proof(const kv::store& home) const;

 private:
  /// A hash for each key with its value, sorted. Clients never write a value twice.
  using content = std::vector<std::uint64_t>;
  struct state {
    content held;
    coro::time_point since;
  };
  /// The states by the revisions that made them.
  using history = std::map<revision, state>;

  [[nodiscard]] std::optional<content> content_at(const kv::store& s, revision at) const;
  [[nodiscard]] bool is_known(revision at, const content& held) const;
  /// A copy may drop the values of `before` that `after` lacks.
  void release(const content& before, const content& after);

  const std::string prefix_;
  std::vector<history> histories_{{{revision(), {}}}}; ///< the present one is the last
  std::set<kv::timeline_id> timelines_;                ///< those that only the present history has
  std::set<kv::timeline_id> earlier_timelines_;
  std::set<std::uint64_t> released_;
  std::optional<link::mark> mark_;
  content held_; ///< by the copy
};

} // namespace quorumd::sim
