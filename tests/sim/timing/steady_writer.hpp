#pragma once

#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/cluster.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quorumd::sim {

/// Sends puts at a steady pace to the running members in turn, and notes the pauses between acknowledgements. Must live
/// until the cluster is shut down.
class steady_writer final : private node::reply_sink {
 public:
  steady_writer(scheduler& s, cluster& c, coro::duration interval, std::size_t value_bytes = 16);

  void rest(bool rests) { rests_ = rests; }
  /// The time since the last acknowledgement.
  [[nodiscard]] coro::duration silence() const { return clock_.now() - acknowledged_at_; }
  /// The longest pause since the last call.
  [[nodiscard]] coro::duration take_longest_pause();
  /// The sum of all pauses of more than a quarter of a second.
  [[nodiscard]] coro::duration stalled() const { return stalled_; }

 private:
  void write();
  void wrote(const node::reply_to&, const kv::result<kv::reply>&) override;
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const node::reply_to&, node::request_errc, std::string_view) override {}
  void flush() override {}

  scheduler& clock_;
  cluster& cluster_;
  const coro::duration interval_;
  const std::size_t value_bytes_;
  chunk_arena arena_;
  bool rests_ = false;
  std::uint64_t asked_ = 0;
  coro::time_point acknowledged_at_;
  coro::duration longest_pause_{};
  coro::duration stalled_{};
};

} // namespace quorumd::sim
