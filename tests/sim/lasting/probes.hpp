#pragma once

#include "tests/sim/client_host.hpp"

#include <deque>
#include <string>

namespace quorumd::sim {

/// Writes to some keyspaces twice a second, at any member that serves, and leaves a lease in each that nobody renews.
/// It must outlive the host.
class probes {
 public:
  static constexpr std::chrono::seconds lease_ttl{10};

  /// They begin at once.
  explicit probes(client_host& h);

  struct stall {
    std::string keyspace;
    coro::duration length{};
  };
  /// The keyspace whose last acknowledged write is oldest.
  [[nodiscard]] stall longest_stall() const;
  /// A keyspace whose lease still stood that long after its time to live; empty if there is none.
  [[nodiscard]] std::string overdue_lease(coro::duration by) const;

 private:
  struct probe {
    std::string keyspace;
    coro::time_point written_at;
    coro::duration lease_age{}; ///< when a client last saw it
  };
  [[nodiscard]] coro::task<void> write(probe* p);

  client_host& host_;
  std::deque<probe> all_;
};

} // namespace quorumd::sim
