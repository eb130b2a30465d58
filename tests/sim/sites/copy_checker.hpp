#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/link/marks/mark.hpp"

#include <cstdint>
#include <map>
#include <optional>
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
  /// The home has lost all revisions after that one. A copy must not follow a home that was wiped.
  void home_lost(revision after, bool was_wiped);
  /// The copy's cluster has lost its latest marks.
  void copy_lost() { mark_.reset(); }

  /// The copy's cluster has applied a new revision. A whole copy equals its home at its mark, and marks only rise.
  [[nodiscard]] std::string copy_is(const kv::store& copy);
  /// The copy at that mark has every change of the home that is older than `age`.
  [[nodiscard]] std::string check_age(revision marked, coro::duration age, coro::time_point now) const;

  [[nodiscard]] const std::optional<link::mark>& mark() const { return mark_; }
  /// Whether the latest mark says that the copy has the home's latest state, and it has.
  [[nodiscard]] bool has_converged() const;
  /// Whether the home has lost revisions since the last reset.
  [[nodiscard]] bool may_stop() const { return histories_.size() > 1; }

 private:
  struct state {
    std::uint64_t hash = 0;
    coro::time_point since;
  };
  /// The states by the revisions that made them.
  using history = std::map<revision, state>;

  [[nodiscard]] std::optional<std::uint64_t> hash_at(const kv::store& s, revision at) const;
  [[nodiscard]] bool is_known(revision at, std::uint64_t hash) const;

  const std::string prefix_;
  std::vector<history> histories_{{{revision(), {}}}}; ///< the present one is the last
  std::size_t followed_ = 1;                           ///< the first so many may be copied
  std::optional<link::mark> mark_;
  std::uint64_t copy_hash_ = 0;
};

} // namespace quorumd::sim
