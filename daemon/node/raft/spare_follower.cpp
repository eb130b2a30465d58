#include "daemon/node/raft/spare_follower.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {

namespace {

constexpr std::size_t uncommitted_writes_max = 64;
/// The load changes, so the usual time is measured again after so many commits.
constexpr std::size_t spare_samples_max = 512;

} // namespace

bool spare_follower::gathers(log_index last, std::size_t bytes, coro::time_point now) {
  if (uncommitted_.size() == uncommitted_writes_max) reset();
  uncommitted_.push_back({last, now});
  // Each waiting entry costs two changes of a timer, so at least four must share a sync.
  const bool expects_more = now - std::exchange(last_arrival_, now) < limits_.time / 4;
  if (writes_++ == 0) since_ = now;
  bytes_ += bytes;
  return expects_more && now < due() && writes_ < limits_.writes && bytes_ < limits_.bytes;
}

void spare_follower::committed(log_index commit, coro::time_point now) {
  for (; !uncommitted_.empty() && uncommitted_.front().last <= commit; uncommitted_.pop_front())
    add_sample(now - uncommitted_.front().at);
  if (is_spare_ && !uncommitted_.empty() && now >= uncommitted_.front().at + timeout()) measure_again();
}

void spare_follower::add_sample(coro::duration d) {
  samples_[sampled_ % samples_.size()] = d;
  if (++sampled_ % samples_.size() != 0) return;
  std::ranges::sort(samples_);
  const coro::duration median = samples_[samples_.size() / 2];
  if (!is_spare_) {
    usual_ = median;
    sampled_ = 0;
  } else if (median > usual_ + usual_ / 4 || sampled_ >= spare_samples_max) {
    measure_again();
  }
}

void spare_follower::measure_again() {
  is_spare_ = false;
  usual_ = {};
  sampled_ = 0;
}

void spare_follower::reset() {
  uncommitted_.clear();
  measure_again();
}

coro::duration spare_follower::timeout() const {
  return 2 * usual_ + std::chrono::milliseconds(1);
}

coro::time_point spare_follower::due() const {
  if (writes_ == 0) return coro::time_point::max();
  if (!is_spare_) return since_;
  const coro::time_point at_the_latest = since_ + limits_.time;
  return uncommitted_.empty() ? at_the_latest : std::min(at_the_latest, uncommitted_.front().at + timeout());
}

} // namespace quorumd::node
