#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace quorumd::storage {

/// Decides when the log erases its dropped entries. One pass serves all requests that came before its start. A pass
/// rewrites the whole log, so a longer pause follows it.
class erasure_schedule {
 public:
  /// Returns the number of the pass that will serve the request.
  [[nodiscard]] std::uint64_t request() { return wanted_ = begun_ + 1; }
  [[nodiscard]] bool has_ended(std::uint64_t pass) const { return pass <= ended_; }
  [[nodiscard]] bool is_running() const { return begun_ != ended_; }

  [[nodiscard]] bool begin_if_due(coro::time_point now) {
    if (is_running() || wanted_ == begun_ || now < not_before_) return false;
    ++begun_;
    begun_at_ = now;
    return true;
  }
  void end(coro::time_point now) {
    ended_ = begun_;
    not_before_ = now + pause_after(now - begun_at_);
  }

  /// The pause has a limit, because the work may have waited for a full volume.
  [[nodiscard]] static coro::duration pause_after(coro::duration work) {
    return std::min<coro::duration>(9 * work, std::chrono::minutes(10));
  }

 private:
  std::uint64_t wanted_ = 0;
  std::uint64_t begun_ = 0;
  std::uint64_t ended_ = 0;
  coro::time_point begun_at_;
  coro::time_point not_before_;
};

} // namespace quorumd::storage
