#pragma once

#include "tests/sim/usage/channel.hpp"
#include "tests/sim/workload.hpp"

#include <cstdint>
#include <string>

namespace quorumd::sim {

/// Clients that compete for one lock with etcd's Lock. A holder relies on it for as long as its lease was promised. No
/// two may do so at once, their revisions must rise, and an abandoned lock must pass on.
class lock_contenders final : public workload {
 public:
  explicit lock_contenders(client_host& h);

  void start(coro::time_point until) override;
  void finish() override;

 private:
  struct claim {
    std::uint64_t lease = 0;
    coro::time_point safe_until{};
  };

  /// Continues after that time until the lock has had so many holders.
  [[nodiscard]] coro::task<void> contend(coro::time_point until, std::uint64_t holders);
  [[nodiscard]] coro::task<void> attempt();
  [[nodiscard]] coro::task<bool> renew(channel& by, claim& c);
  /// Unlocks, revokes the lease, or abandons both.
  [[nodiscard]] coro::task<void> leave(claim c, std::string key, node_id member);
  void acquired(const claim& c, std::int64_t at);

  static constexpr std::uint64_t first_lease = 7'000'000;

  client_host& host_;
  cluster& cluster_;
  lease_checker& leases_;
  prng random_;
  const coro::duration skew_;
  const std::chrono::seconds ttl_;
  std::uint64_t next_lease_ = first_lease;
  claim holder_;
  std::int64_t fence_ = 0;
};

} // namespace quorumd::sim
