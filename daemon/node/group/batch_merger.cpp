#include "daemon/node/group/batch_merger.hpp"

#include <algorithm>

namespace quorumd::node {

bool batch_merger::waits() const {
  return rest_ == 0 && crowd_ >= crowd_least;
}

void batch_merger::look(coro::time_point now, std::size_t waiting, std::uint64_t under_way) {
  crowd_ = std::max(crowd_, waiting + under_way);
  if (waiting == 0)
    since_.reset();
  else if (!since_)
    since_ = now;
}

coro::time_point batch_merger::until(std::size_t waiting) const {
  if (!waits() || !since_ || waiting >= crowd_) return {};
  // The others may be in a batch that has just left. They come back after its time and their own round trip.
  return *since_ + std::min(2 * usual_, wait_max_);
}

void batch_merger::proposed(std::size_t batch, std::uint64_t under_way) {
  since_.reset();
  if (!waits()) {
    if (rest_ != 0) --rest_;
  } else if (batch >= crowd_) {
    penalty_ -= (penalty_ + 3) / 4;
  } else {
    rest_ = penalty_;
    penalty_ = std::min(2 * penalty_ + 1, rest_max);
  }
  crowd_ = std::max(under_way, crowd_ - (crowd_ + 15) / 16);
}

void batch_merger::took(coro::duration d) {
  usual_ += (std::min(d, wait_max_) - usual_) / 8;
}

} // namespace quorumd::node
