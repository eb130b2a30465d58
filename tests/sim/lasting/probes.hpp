#pragma once

#include "tests/sim/client_host.hpp"

#include <deque>
#include <string>

namespace quorumd::sim {

/// Writes to some keyspaces twice a second, at any member that serves, and leaves one lease after the other in each,
/// which nobody renews. It must outlive the host.
class probes {
 public:
  static constexpr std::chrono::seconds lease_ttl{10};

  /// They begin at once.
  explicit probes(client_host& h);
  /// Puts one value of that size, first at this member. It tries until that succeeds.
  void put(node_id at, std::size_t bytes, coro::duration timeout);

  struct stall {
    std::string what;
    coro::duration length{};
  };
  /// The keyspace whose last acknowledged write is oldest, or the put() that waits longest.
  [[nodiscard]] stall longest_stall() const;
  /// A keyspace whose lease still stood that long after its time to live; empty if there is none.
  [[nodiscard]] std::string overdue_lease(coro::duration by) const;
  /// The requests that may have reached the log, and the bytes of their values.
  [[nodiscard]] std::uint64_t requests() const { return requests_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  struct probe {
    std::string name;
    coro::time_point written_at;
    coro::duration lease_age{}; ///< when a client last saw it
  };
  [[nodiscard]] coro::task<void> write(probe* p);
  [[nodiscard]] coro::task<void> write_once(probe* p, node_id at, std::size_t bytes, coro::duration timeout);

  client_host& host_;
  const std::vector<node_id> members_ = host_.nodes().with_data();
  std::deque<probe> all_;
  lease_id last_lease_{0x7e57'0000'0000};
  std::uint64_t requests_ = 0;
  std::uint64_t bytes_ = 0;
};

} // namespace quorumd::sim
