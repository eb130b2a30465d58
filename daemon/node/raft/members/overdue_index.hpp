#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"

#include <chrono>
#include <utility>

namespace quorumd::node {

/// An index that this leader committed 2.5 to 5 seconds ago. A follower without it does not keep up.
class overdue_index {
 public:
  /// Called a few times a second.
  void look(bool leads, log_index commit, coro::time_point now) {
    if (!leads) {
      *this = {};
    } else if (now >= next_look_) {
      older_ = std::exchange(newer_, commit);
      next_look_ = now + std::chrono::milliseconds(2500);
    }
  }
  [[nodiscard]] log_index value() const { return older_; }

 private:
  log_index older_;
  log_index newer_;
  coro::time_point next_look_;
};

} // namespace quorumd::node
