#pragma once

#include "coro/clock.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>

namespace quorumd::node {

/// Counts recent wrong passwords by a name: a user's, or a client's host.
class wrong_passwords {
 public:
  static constexpr std::size_t names_max = 4096; ///< beyond it, new names count as having the longest delay
  static constexpr auto forgotten_after = std::chrono::minutes(10);
  static constexpr unsigned count_max = 8;

  /// Returns how long the answer is held back: not at all three times, then 0.25 s, and twice as long each time to 4 s.
  coro::duration add(const std::string& name, coro::time_point now) {
    if (now >= sweep_at_) {
      std::erase_if(all_, [now](const auto& each) { return now >= each.second.until; });
      sweep_at_ = now + std::chrono::minutes(1);
    }
    const bool fits = all_.size() < names_max || all_.contains(name);
    const unsigned n = fits ? std::min(count(name, now) + 1, count_max) : count_max;
    if (fits) all_[name] = {.count = n, .until = now + forgotten_after};
    return std::chrono::milliseconds(n <= 3 ? 0 : 250 << (n - 4));
  }
  [[nodiscard]] unsigned count(const std::string& name, coro::time_point now) const {
    const auto at = all_.find(name);
    return at == all_.end() || now >= at->second.until ? 0 : at->second.count;
  }

 private:
  struct record {
    unsigned count = 0;
    coro::time_point until;
  };
  std::map<std::string, record> all_;
  coro::time_point sweep_at_;
};

} // namespace quorumd::node
