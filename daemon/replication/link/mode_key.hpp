#pragma once

#include "daemon/replication/link/cluster_end.hpp"

#include <string>

namespace quorumd::link {

/// The key beside a copy that shows the link's mode. It has a lease, so it also disappears while the link cannot reach
/// the copy's cluster.
class mode_key {
 public:
  mode_key(cluster_end& target, const cluster_end& line, std::string_view prefix, coro::duration check_every);

  /// Renews the lease, and corrects the key. If the link is cut off, it ends the lease. A refusal is no trouble,
  /// because the key is only a hint, and another user can attach a key to a new lease. The next call takes another one.
  [[nodiscard]] coro::task<void> show(client::link_mode mode);

 private:
  [[nodiscard]] coro::task<void> keep_lease();
  [[nodiscard]] coro::task<void> correct(client::link_mode mode);

  cluster_end& target_;
  const cluster_end& line_;
  const std::string key_;
  const coro::duration check_every_;
  lease_id lease_;
};

} // namespace quorumd::link
