#pragma once

#include "coro/task.hpp"
#include "daemon/api/etcd/calls/call_steps.hpp"
#include "daemon/api/etcd/services/key_watch.hpp"
#include "daemon/client/queue_place.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::api::etcd {

/// Waits in the queue for a name, for a Lock or a Campaign. client::queue_place has the rules. Each step is a request
/// as etcd's own clients send it. Belongs to the connection's loop.
class contender {
 public:
  contender(call_steps& steps, key_watch& watch)
      : steps_(steps)
      , watch_(watch) {}

  /// Waits until the call has the name. With lease 0, it creates a lease and renews it meanwhile. `lost` is the error
  /// if the call's own key is deleted first. False: the call is over, and its key is being deleted.
  [[nodiscard]] coro::task<bool> acquire(std::string name, std::string value, std::int64_t lease, std::string lost);
  /// Call it regularly, before the coroutine wakes.
  void tick(coro::time_point now);

  // After acquire().
  [[nodiscard]] const client::queue_place& place() const { return *place_; }
  [[nodiscard]] lease_id lease() const { return lease_; }
  /// The encoded header of the answer that gave the name to the call.
  [[nodiscard]] const std::string& header() const { return header_; }

 private:
  enum class outcome : std::uint8_t { has_name, key_lost, call_over };

  [[nodiscard]] coro::task<bool> grant_lease();
  [[nodiscard]] coro::task<bool> renew_lease();
  [[nodiscard]] coro::task<bool> enter();
  [[nodiscard]] coro::task<outcome> wait_for_others();
  [[nodiscard]] coro::task<bool> changed();

  call_steps& steps_;
  key_watch& watch_;
  std::optional<client::queue_place> place_;
  std::string header_;
  lease_id lease_;
  std::optional<coro::time_point> renewed_; ///< only if the call created the lease itself
  bool renewal_due_ = false;
};

} // namespace quorumd::api::etcd
