#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <cstddef>

namespace quorumd::storage {

/// Measures how long bytes stay in a queue. It times the present content, and then the content of that moment, so it
/// needs no time for each write.
class backlog_gauge {
 public:
  /// Bytes have entered the queue. Only the first ones begin a measurement.
  void begin(std::size_t queued, coro::time_point now) {
    if (timed_ != 0) return;
    timed_ = queued;
    since_ = now;
  }
  /// `done` bytes have left the queue, and `queued` remain.
  void advance(std::size_t done, std::size_t queued, coro::time_point now) {
    if (done == 0) return;
    timed_ -= std::min(timed_, done);
    if (timed_ != 0) return;
    last_ = now - since_;
    timed_ = queued;
    since_ = now;
  }
  /// An empty queue keeps its last measurement, because the next bytes may take as long.
  [[nodiscard]] coro::duration delay(coro::time_point now) const {
    return timed_ == 0 ? last_ : std::max(last_, now - since_);
  }

 private:
  std::size_t timed_ = 0; ///< bytes that have been in the queue since `since_`
  coro::time_point since_;
  coro::duration last_{};
};

} // namespace quorumd::storage
