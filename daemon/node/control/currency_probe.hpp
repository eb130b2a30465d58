#pragma once

#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/keyspace/tenants/catalog_service.hpp"

#include <chrono>

namespace quorumd::node {

/// Tells whether a replica keeps up with its group. A follower cannot see that in its own log, so the probe makes a
/// linearizable read from time to time. Belongs to the group's loop.
class currency_probe {
 public:
  static constexpr coro::duration interval = std::chrono::seconds(2); ///< also the time that a read may take

  explicit currency_probe(keyspace_host& group)
      : group_(group) {}

  /// Called a few times a second.
  [[nodiscard]] bool look(coro::time_point now) {
    if (group_.leader().missed(now)) is_current_ = false;
    if (!group_.leader().known() || is_asking_ || (is_current_ && now < next_)) return is_current_;
    if (group_.the_keyspace().is_witness()) return is_current_ = true; // it cannot read, and has little to catch up
    is_asking_ = true;
    next_ = now + interval;
    group_.call([this](keyspace& k) {
      when_current(k, next_, [this](request_errc failure) {
        is_asking_ = false;
        is_current_ = failure == request_errc::none;
      });
    });
    return is_current_;
  }

 private:
  keyspace_host& group_;
  coro::time_point next_;
  bool is_asking_ = false;
  bool is_current_ = false;
};

} // namespace quorumd::node
