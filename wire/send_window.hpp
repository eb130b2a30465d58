#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace quorumd::wire {

/// Bounds the data of a stream that is in flight, by the delay that it causes, like FAST TCP. Control frames cannot
/// overtake data in a router's queue, and TCP alone fills that queue until it drops packets. With this window each
/// stream keeps the same few bytes there. So the streams behind one uplink also share it about equally.
///
/// A longer route and other traffic cause delay too. So the stream first lets its data drain, and the window shrinks
/// only if that helps.
///
/// The reply to a probe acknowledges the data before it. `sent` is the sum of all data that was written. The class does
/// no I/O.
class send_window {
 public:
  /// Each stream's share of the queue, and the smallest window.
  static constexpr std::size_t least_bytes = std::size_t{24} * 1024;

  [[nodiscard]] bool is_open(std::uint64_t sent) const { return !drains_ && sent - acknowledged_ < bytes_; }
  /// The data between two probes.
  [[nodiscard]] std::size_t step() const { return std::max(least_bytes / 3, bytes_ / 12); }
  [[nodiscard]] bool wants_probe(std::uint64_t sent, coro::time_point now) const;
  /// Report every probe and every reply, because replies are matched by their order.
  void probed(std::uint64_t sent, coro::time_point now);
  void replied(coro::time_point now);
  /// A probe's reply may take this long on a sound stream, by the distance alone.
  [[nodiscard]] coro::duration reply_time() const;

 private:
  struct probe {
    std::uint64_t number = 0;
    std::uint64_t sent = 0;
    std::size_t in_flight = 0;
    coro::time_point at{};
  };

  void adapt(std::size_t in_flight, coro::duration round_trip);

  std::size_t bytes_ = least_bytes;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t probes_ = 0;
  std::uint64_t replies_ = 0;
  std::deque<probe> awaited_;
  coro::time_point idle_probe_at_;
  coro::duration base_ = coro::duration::max();     ///< the shortest round trip since the last drain
  coro::duration shortest_ = coro::duration::max(); ///< since the stream began
  std::int64_t period_ = 0;
  bool drains_ = false;        ///< no data leaves until a probe has crossed the empty line
  coro::duration delayed_{};   ///< the round trip that began the drain
  std::size_t peak_bytes_ = 0; ///< the largest window since the last drain
  bool causes_delay_ = false;  ///< a drain of this period has shortened the round trip
};

} // namespace quorumd::wire
