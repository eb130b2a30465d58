#pragma once

#include "coro/task_group.hpp"
#include "daemon/client/lease_life.hpp"
#include "daemon/client/queue_place.hpp"
#include "daemon/library/line.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

/// Any thread may use it.
struct quorumd::v1::lease::state {
  state(lease_id its, std::function<void()> release_it)
      : life(std::make_shared<quorumd::client::lease_life>(its))
      , release(std::move(release_it)) {}
  state(const state&) = delete;
  state& operator=(const state&) = delete;
  ~state() { release(); }

  /// Never true again after it was false.
  [[nodiscard]] bool is_alive() const {
    if (life->left().count() <= 0) life->end();
    return !life->has_ended();
  }

  const std::shared_ptr<quorumd::client::lease_life> life;
  const std::function<void()> release;
};

namespace quorumd::library {

/// Grants leases, renews them while the user has them, and then revokes them. Belongs to the library's loop. Call
/// stop() before destroying it.
class lease_keeper {
 public:
  /// `released` is called on any thread when the user has dropped a lease. It must lead to release().
  lease_keeper(line& l, std::function<void(lease_id)> released)
      : line_(l)
      , released_(std::move(released))
      , renewing_(l.loop())
      , revoking_(l.loop()) {}

  [[nodiscard]] coro::task<v1::lease> grant(std::chrono::seconds ttl);
  [[nodiscard]] coro::task<std::int64_t> revoke(v1::lease l);
  void release(lease_id id);
  /// Ends the lease once its key no longer has the lock: somebody deleted the key, or a restore changed the queue.
  void tie(lease_id id, const client::queue_place& place);
  /// Waits for the revocations under way. The other leases expire, because their users may still rely on their time.
  [[nodiscard]] coro::task<void> stop();

 private:
  using shared_life = std::shared_ptr<client::lease_life>;

  [[nodiscard]] coro::task<void> check_lock(shared_life life, client::queue_place place);
  [[nodiscard]] coro::task<void> try_to_revoke(lease_id id);
  void forget(lease_id id);

  line& line_;
  const std::function<void(lease_id)> released_;
  std::map<lease_id, shared_life> leases_; ///< those that are not revoked
  coro::task_group renewing_;
  coro::task_group revoking_;
};

/// See v1::client::acquire(). It waits on `watching`.
[[nodiscard]] coro::task<v1::lock> acquire(lease_keeper* keeper, line* l, line* watching, std::string name,
                                           std::chrono::seconds ttl, std::string value, std::chrono::milliseconds wait);

} // namespace quorumd::library
