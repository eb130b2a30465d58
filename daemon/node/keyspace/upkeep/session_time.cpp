#include "daemon/node/keyspace/upkeep/session_time.hpp"

#include "daemon/node/common/requests/checkpoint_pace.hpp"

#include <algorithm>
#include <chrono>

namespace quorumd::node {

void session_time::lead(coro::time_point now) {
  led_since_ = now;
  due_ = now + checkpoint_pause({});
  maintain(now);
}

void session_time::stop_leading() {
  counted_to_.reset();
  due_ = coro::time_point::max();
}

void session_time::maintain(coro::time_point now) {
  if (state_.store().sessions().size() == 0 && state_.store().accounts().tokens() == 0) {
    counted_to_.reset();
    due_ = coro::time_point::max();
    return;
  }
  if (!counted_to_) counted_to_ = now;
  const coro::duration passed = now - *counted_to_;
  if (passed < interval_ && now < due_) return;
  if (due_ != coro::time_point::max()) {
    const coro::duration pause = checkpoint_pause(now - led_since_);
    due_ = pause < interval_ ? now + pause : coro::time_point::max();
  }
  const auto counted = std::chrono::duration_cast<std::chrono::milliseconds>(std::min(passed, 2 * interval_));
  if (log_.propose(kv::command(kv::pass_time{static_cast<std::uint64_t>(counted.count())}))) counted_to_ = now;
}

} // namespace quorumd::node
