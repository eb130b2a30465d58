#pragma once

#include "coro/clock.hpp"
#include "daemon/node/state/heap_gauge.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace quorumd::node {

/// How near this process is to its memory limit. The sizes of stores are estimates, and a process holds more than its
/// stores, so the heap's real size is the last guard. At heap_bytes_max_of() its limit, a member is *short* of memory:
/// it frees history, and writes wait. If that lasts, it is *exhausted*, and puts are refused. From any thread.
class heap_pressure {
 public:
  static constexpr std::chrono::milliseconds measure_every{5};
  static constexpr std::chrono::seconds exhausted_after{1};
  static constexpr std::chrono::milliseconds squeezes_all_after{200};

  /// The gauge may be null. Otherwise it must outlive the last reading.
  explicit heap_pressure(heap_gauge* gauge)
      : gauge_(gauge) {}

  /// 0: none.
  void set_limit(std::uint64_t bytes) { limit_ = bytes; }
  [[nodiscard]] std::uint64_t limit() const { return limit_; }

  /// The stores may still grow by so much. A leader can send that before it hears of this member's heap.
  void expect_growth(std::uint64_t bytes) { growth_.store(bytes, std::memory_order_relaxed); }
  /// Reads the gauge, unless the last reading is recent. Call it for each new connection, too.
  void measure(coro::time_point now);
  /// UINT64_MAX without a limit.
  [[nodiscard]] std::uint64_t room_bytes() const { return room_; }
  /// The part of it that history may take, because history yields before connections do.
  [[nodiscard]] std::uint64_t history_room_bytes() const;
  [[nodiscard]] bool is_short() const { return room_ == 0; }
  [[nodiscard]] bool is_exhausted() const { return is_exhausted_; }

  /// Connections yield in these steps before the member is short, because that stops all puts. The first two steps also
  /// keep the memory of the expected growth free, because closing connections takes longer than a burst of writes.
  enum class squeeze : std::uint8_t {
    none,
    guests,    ///< connections without a role leave
    newcomers, ///< no more than assured_connections() are admitted
    all,       ///< those beyond that number leave. A short burst of requests does not cause this
  };
  [[nodiscard]] squeeze connection_squeeze() const { return squeeze_; }
  /// So many connections fit beside full stores, even with all their buffers.
  [[nodiscard]] std::size_t assured_connections() const { return static_cast<std::size_t>(limit_ >> 20); }

 private:
  [[nodiscard]] std::uint64_t step_bytes() const;
  [[nodiscard]] squeeze next_squeeze(coro::time_point now);

  heap_gauge* const gauge_;
  std::atomic<std::uint64_t> limit_ = 0;
  std::atomic<std::uint64_t> growth_ = 0;
  std::atomic<std::uint64_t> room_ = UINT64_MAX;
  std::atomic<squeeze> squeeze_ = squeeze::none;
  std::atomic<bool> is_exhausted_ = false;

  std::mutex measuring_; ///< only tried: one loop measures, and the others never wait for it. Guards the rest
  coro::time_point measure_at_;
  coro::time_point exhausted_at_ = coro::time_point::max();
  coro::time_point squeezes_all_at_ = coro::time_point::max();
};

} // namespace quorumd::node
