#pragma once

#include "daemon/client/client.hpp"
#include "daemon/client/lease_life.hpp"
#include "daemon/client/queue_place.hpp"
#include "daemon/client/restore_detector.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace quorumd::client {

/// Waits for a lock or an election over the native protocol. A kept_leases must renew the lease, whose revocation
/// leaves the queue. Belongs to the clients' loop.
class lock_waiter {
 public:
  using standing = queue_place::standing;
  template <class T>
  using result = boost::system::result<T, call_error>;

  struct access {
    coro::loop& loop;
    restore_detector& detector;
    client& calls;           ///< also renews the lease
    client& watches;         ///< may be the same client
    coro::duration timeout;  ///< limits one request
    coro::duration hold_max; ///< how long a member may hold a watch back
  };
  struct limits {
    coro::time_point until = coro::time_point::max();
    coro::duration overtime = coro::duration::max(); ///< how long a request may last beyond `until`
    bool (*is_interrupted)() = [] { return false; };
    bool waits_if_blocked = false;
  };
  /// How a holder learns that its key is gone.
  enum class detection : std::uint8_t {
    watch, ///< at once
    poll,  ///< once for each renewal, which is cheap enough for many locks
  };
  /// The pause after a failure, so that a cluster that is down is not asked without end.
  static constexpr std::chrono::milliseconds retry_pause{300};

  lock_waiter(const access& a, std::string_view name, std::string value, std::shared_ptr<lease_life> life);
  /// The same place in the queue, seen through another client.
  lock_waiter(const lock_waiter& other, client& c);

  [[nodiscard]] coro::task<result<void>> enter();
  /// Returns `waits` only at the end of the time, or after an interruption. It can be called again, also after an
  /// error.
  [[nodiscard]] coro::task<result<standing>> wait(limits l);
  /// Ends the lease once its key no longer has the lock: somebody deleted the key, or a restore changed the queue.
  [[nodiscard]] static coro::task<void> guard(lock_waiter holder, detection how);

  [[nodiscard]] const queue_place& place() const { return place_; }
  /// The time by which a request that begins now must end.
  [[nodiscard]] coro::time_point deadline(const limits& l) const;
  /// The revision of the last look at the queue.
  [[nodiscard]] revision looked_at() const { return looked_at_; }
  /// The last revision at which it saw an older key, or 0.
  [[nodiscard]] revision waited_at() const { return waited_at_; }
  /// Since the last look. A new connection may lead to a restored cluster, with other revisions.
  [[nodiscard]] bool has_reconnected() const { return connections() != looked_on_; }

 private:
  [[nodiscard]] coro::task<call_result> ask(client& c, client_body body, const limits& l) const;
  [[nodiscard]] coro::task<call_result> run(kv::command txn, limits l);
  [[nodiscard]] coro::task<result<standing>> look(limits l);
  [[nodiscard]] coro::task<result<void>> await_change(std::string key, coro::time_point until, limits l);
  [[nodiscard]] std::uint64_t connections() const;

  const access cluster_;
  queue_place place_;
  std::shared_ptr<lease_life> life_;
  revision looked_at_;
  revision waited_at_;
  std::uint64_t looked_on_ = 0; ///< connections() at the last look
};

} // namespace quorumd::client
