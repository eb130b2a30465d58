#pragma once

#include "daemon/client/client.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>

namespace quorumd::client {

/// The time since this machine started. It includes the machine's sleep, because the cluster counts on meanwhile.
[[nodiscard]] coro::duration uptime();

/// How long a client can be sure of its lease. The time counts from the request of the last renewal, however late the
/// answer came. Any thread may use it.
class lease_life {
 public:
  explicit lease_life(lease_id id)
      : id_(id) {}

  /// The cluster has granted or renewed the lease. `asked` is the uptime() before the request.
  void confirm(coro::duration asked, std::chrono::seconds ttl);
  /// The lease is gone, or its holder gives it up. This is final.
  void end() { ended_ = true; }

  [[nodiscard]] lease_id id() const { return id_; }
  [[nodiscard]] bool has_ended() const { return ended_; }
  [[nodiscard]] coro::duration ttl() const { return ttl_; }
  /// The uptime() before which the lease cannot expire.
  [[nodiscard]] coro::duration good_until() const { return good_until_; }
  /// Negative after that time.
  [[nodiscard]] coro::duration left() const { return good_until() - uptime(); }
  /// The time between two renewals that succeed.
  [[nodiscard]] coro::duration interval() const;
  /// The time until the next renewal is due. Negative after that time.
  [[nodiscard]] coro::duration due_in() const { return left() - ttl() + interval(); }
  /// The time until the next attempt to renew.
  [[nodiscard]] coro::duration pause() const;
  /// The time limit of that attempt. It leaves time to ask another member, however long `timeout` is.
  [[nodiscard]] coro::duration attempt_limit(coro::duration timeout) const;

 private:
  const lease_id id_;
  std::atomic<coro::duration> ttl_{};
  std::atomic<coro::duration> good_until_{};
  std::atomic<bool> ended_ = false;
};

/// Makes one attempt, and records its answer in `life`. Returns the seconds that the lease now has; negative if it is
/// gone.
[[nodiscard]] coro::task<boost::system::result<std::int64_t, call_error>>
renew(coro::loop* l, client* c, lease_life* life, coro::duration timeout);

} // namespace quorumd::client
