#include "daemon/node/upkeep/session_time.hpp"

#include <algorithm>
#include <chrono>

namespace quorumd::node {

void session_time::maintain(coro::time_point now) {
  if (state_.store().sessions().size() == 0 && state_.store().accounts().tokens() == 0) {
    counted_to_.reset();
    return;
  }
  if (!counted_to_) counted_to_ = now;
  const coro::duration passed = now - *counted_to_;
  if (passed < interval_) return;
  const auto counted = std::chrono::duration_cast<std::chrono::milliseconds>(std::min(passed, 2 * interval_));
  if (log_.propose(kv::command(kv::pass_time{static_cast<std::uint64_t>(counted.count())}))) counted_to_ = now;
}

} // namespace quorumd::node
