#pragma once

#include "tests/sim/usage/channel.hpp"

#include <cstdint>

namespace quorumd::sim {

/// One member starts again with other timeouts, limits and snapshots than the rest, perhaps in a small container. It
/// must outlive the host and the processes.
class other_settings final : private cluster::listener, private process::extension {
 public:
  other_settings(client_host& h, node_id member)
      : host_(h)
      , cluster_(h.nodes())
      , random_(h.clock().random().fork(3204))
      , member_(member) {}

  /// Restarts the member. With a memory limit, a client then writes more than fits, and deletes it.
  void begin();

 private:
  void starting(node_id id, process& p) override;
  void configure(node::node_options& o) override;
  void configure(api::client_port::options& o) override;
  void fill_memory();
  [[nodiscard]] coro::task<void> overfill();
  [[nodiscard]] std::uint64_t stored_bytes() const;

  client_host& host_;
  cluster& cluster_;
  const prng random_;
  const node_id member_;
  std::uint64_t memory_bytes_ = 0; ///< 0: no limit
  bool is_overfilled_ = false;
};

} // namespace quorumd::sim
