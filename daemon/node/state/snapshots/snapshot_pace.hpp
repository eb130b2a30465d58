#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace quorumd::node {

/// The part of an ordering that takes its snapshots.
class snapshot_producer {
 public:
  virtual ~snapshot_producer() = default;
  /// Whether snapshots must be written without pauses.
  [[nodiscard]] virtual bool is_urgent() const = 0;
  /// Replaced snapshots before this index must be closed, because the next one needs their disk space; 0: none.
  [[nodiscard]] virtual log_index needs_space_below() const { return {}; }
  /// Begins a snapshot for a client, unless one is in flight. Returns why the last one failed, if it did.
  [[nodiscard]] virtual std::string take_backup() = 0;
};

/// Slows snapshots down that share the disk with the log. After each piece there is a pause if the log's writes take
/// longer than usual, or if a rate is configured. There is no pause while the snapshot is urgent: when the volume is
/// full, because the snapshot makes room, and when the log has grown much since the last one. Belongs to the group's
/// loop.
class snapshot_pace {
 public:
  /// `rate` in bytes a second; 0: as fast as the disk allows.
  snapshot_pace(coro::loop& l, const snapshot_producer& producer, std::uint64_t rate)
      : loop_(l)
      , producer_(producer)
      , rate_(rate) {}

  /// A write of the log took that long to become durable. The usual time is learned while no snapshot is written.
  void log_took(coro::duration d);
  /// Call this after each piece that was written and synced. Returns when the next one may be written.
  [[nodiscard]] coro::task<void> after_piece(std::size_t bytes, coro::duration took);

  /// The longest pause because of the log.
  static constexpr coro::duration pause_max = std::chrono::milliseconds(50);

 private:
  [[nodiscard]] coro::duration pause(std::size_t bytes, coro::duration took);

  coro::loop& loop_;
  const snapshot_producer& producer_;
  const std::uint64_t rate_;
  coro::duration usual_{};   ///< time of the log's writes; 0: not known yet
  coro::duration slowest_{}; ///< write since the last piece
  coro::duration pause_{};   ///< because of the log
  coro::time_point wrote_;   ///< the last piece
};

} // namespace quorumd::node
