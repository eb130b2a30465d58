#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace quorumd::http2 {

/// Decides when a bandwidth probe of gRPC for Go gets its answer.
///
/// That client sends a PING whenever data arrives and no such probe is in flight, to learn whether its window is too
/// small. If each is answered at once, every reply and every event costs a further read, a write and a wake-up. So an
/// answer waits until a window's worth of data has left since the last one, or until the next tick. A transfer that the
/// window limits thus waits for nothing. Neither does the first probe after a pause, nor any other PING.
class probe_pacer {
 public:
  /// The payload of such a PING, in two words.
  static constexpr std::uint32_t payload[2] = {0x02041010, 0x090e0707};

  /// A probe has come. False: one waits already, which that client never causes. Answer this one at once.
  [[nodiscard]] bool hold() { return !std::exchange(is_held_, true); }
  void sent(std::size_t body_bytes) { bytes_left_ -= std::min(bytes_left_, body_bytes); }
  void tick() { bytes_left_ = 0; }

  [[nodiscard]] bool is_due() const { return is_held_ && bytes_left_ == 0; }
  /// The answer has left. The client's streams have windows of that size.
  void answered(std::size_t window_bytes) {
    is_held_ = false;
    bytes_left_ = window_bytes;
  }

 private:
  std::size_t bytes_left_ = 0;
  bool is_held_ = false;
};

} // namespace quorumd::http2
