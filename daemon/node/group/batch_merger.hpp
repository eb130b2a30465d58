#pragma once

#include "coro/clock.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorumd::node {

/// Merges the batches of clients that each write again as soon as they have their answer. Left alone, they
/// split into several small batches. Each costs every member a sync, and waits for the sync before it. So the first
/// writes wait briefly until as many have come as were under way lately.
///
/// Other clients gain nothing from that. Each wait in vain doubles the number of batches that leave without a wait.
/// Belongs to the group's loop.
class batch_merger {
 public:
  /// Writes under way at a time. Fewer often meet by chance, so a wait would delay steady loads.
  static constexpr std::uint64_t crowd_least = 4;
  static constexpr coro::duration usual_wait_max = std::chrono::microseconds(1500);
  static constexpr std::uint32_t rest_max = 256; ///< batches between two waits in vain

  explicit batch_merger(coro::duration wait_max = usual_wait_max)
      : wait_max_(wait_max) {}

  /// A turn begins, with so many waiting writes and uncommitted entries.
  void look(coro::time_point now, std::size_t waiting, std::uint64_t under_way);
  /// Until when so many writes wait. A time in the past: they need not wait.
  [[nodiscard]] coro::time_point until(std::size_t waiting) const;
  /// A batch was proposed. So many entries are uncommitted now.
  void proposed(std::size_t batch, std::uint64_t under_way);
  /// A batch took that long from its proposal until it was applied.
  void took(coro::duration d);

 private:
  [[nodiscard]] bool waits() const;

  coro::duration wait_max_;
  std::optional<coro::time_point> since_; ///< when the oldest waiting write came
  coro::duration usual_{};                ///< the time of a batch, lately
  std::uint64_t crowd_ = 0;               ///< writes that waited or were under way at a time, lately
  std::uint32_t rest_ = 0;                ///< batches until the next wait
  std::uint32_t penalty_ = 0;             ///< the rest after the last wait in vain; successes shorten it
};

} // namespace quorumd::node
