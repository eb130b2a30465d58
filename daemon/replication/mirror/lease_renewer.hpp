#pragma once

#include "daemon/client/lease_life.hpp"
#include "daemon/replication/mirror/remote.hpp"

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <thread>

namespace quorumd::mirror {

/// Gives these leases their full time again. Returns false if one of them has ended.
[[nodiscard]] bool renew(remote& cluster, std::span<const std::int64_t> ids);

/// Keeps leases alive while it exists. It has a thread and a connection of its own, because one step of a switch can
/// take longer than a lease lasts. It has the schedule of client::kept_leases, but speaks etcd's API, in batches.
class lease_renewer {
 public:
  explicit lease_renewer(const side& s);

  /// The first renewal is at once, unless the lease `is_new`.
  void add(std::int64_t id, std::int64_t ttl_s, bool is_new);

 private:
  void run(const std::stop_token& stop);

  remote cluster_;   ///< only for the thread
  std::mutex mutex_; ///< for leases_, to which the switch adds while the thread renews
  std::condition_variable_any stopped_;
  std::map<std::int64_t, client::lease_life> leases_;
  std::jthread thread_;
};

} // namespace quorumd::mirror
