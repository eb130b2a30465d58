#pragma once

#include "tests/sim/usage/channel.hpp"

#include <cstdint>

namespace quorumd::sim {

/// A client that asks one member for large answers and never reads them: single calls on one connection, and all of a
/// second connection. The member's memory must stay bounded, and the first connection's small calls must go on. It must
/// outlive the host.
class stalled_reader {
 public:
  stalled_reader(client_host& h, node_id member, coro::duration stall_most)
      : host_(h)
      , cluster_(h.nodes())
      , random_(h.clock().random().fork(3203))
      , member_(member)
      , start_(cluster_.starts(member))
      , stall_most_(stall_most) {}

  /// Returns when the calls have begun. They last as long as the member's process.
  void begin();

 private:
  [[nodiscard]] coro::task<void> run();
  /// Repeats the call until it succeeds, or the process has ended.
  [[nodiscard]] coro::task<void> insist(channel& by, etcd_method m, const channel::message& request,
                                        channel::message& response);
  void ask_for_much(channel& by, std::int64_t first_revision);
  void check_memory();
  [[nodiscard]] bool is_running() const { return cluster_.up(member_) && cluster_.starts(member_) == start_; }

  client_host& host_;
  cluster& cluster_;
  prng random_;
  const node_id member_;
  const std::uint64_t start_;
  const coro::duration stall_most_;
  bool has_begun_ = false;
};

} // namespace quorumd::sim
