#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"

#include <array>
#include <cstddef>
#include <deque>

namespace quorumd::node {

/// Decides when a follower that the quorum does not need gathers several appends for one sync. To Raft, it then has a
/// slower disk: it acknowledges nothing before the sync.
///
/// Nobody appoints such a follower. It measures how long commits take while it writes at once. If an entry is committed
/// before its own write ends, it begins to gather. It returns to measuring as soon as a commit is late, if commits have
/// become slower, and from time to time. No I/O and no clock.
class spare_follower {
 public:
  struct limits {
    coro::duration time{}; ///< 0: never gather
    std::size_t writes = 0;
    std::size_t bytes = 0;
  };

  explicit spare_follower(const limits& l)
      : limits_(l) {}

  /// The leader's entries up to `last` have to be written. True: they can wait until due(). False: write them now, with
  /// all that wait.
  [[nodiscard]] bool gathers(log_index last, std::size_t bytes, coro::time_point now);
  /// Everything that waited was submitted.
  void flushed() { writes_ = bytes_ = 0; }
  /// Call it in each turn.
  void committed(log_index commit, coro::time_point now);
  /// A write has ended after its entries were committed.
  void was_not_needed() { is_spare_ = usual_ != coro::duration() && timeout() <= limits_.time; }
  /// Forgets all measurements, because the leader or the log has changed.
  void reset();

  /// When the waiting entries must be written; max() if none wait.
  [[nodiscard]] coro::time_point due() const;

 private:
  struct arrival {
    log_index last;
    coro::time_point at;
  };

  void add_sample(coro::duration d);
  void measure_again();
  /// After that long, a commit is late.
  [[nodiscard]] coro::duration timeout() const;

  const limits limits_;
  std::deque<arrival> uncommitted_;
  coro::time_point last_arrival_;
  std::array<coro::duration, 16> samples_{}; ///< from the arrival of an entry to the news of its commit
  std::size_t sampled_ = 0;
  coro::duration usual_{}; ///< their median while this member wrote at once; 0: unknown
  bool is_spare_ = false;
  // The waiting entries.
  std::size_t writes_ = 0;
  std::size_t bytes_ = 0;
  coro::time_point since_;
};

} // namespace quorumd::node
