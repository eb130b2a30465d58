#pragma once

#include "coro/task_group.hpp"
#include "daemon/library/line.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

/// Any thread may use it.
struct quorumd::v1::lease::state {
  state(lease_id its, std::function<void()> release_it)
      : id(its)
      , release(std::move(release_it)) {}
  state(const state&) = delete;
  state& operator=(const state&) = delete;
  ~state() { release(); }

  /// Never true again after it was false.
  [[nodiscard]] bool is_alive() {
    if (std::chrono::steady_clock::now() >= good_until.load()) ended = true;
    return !ended;
  }

  const lease_id id;
  const std::function<void()> release;
  std::atomic<std::chrono::steady_clock::time_point> good_until{};
  std::atomic<bool> ended = false;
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
  /// Waits for the revocations under way. The other leases expire, because their users may still rely on their time.
  [[nodiscard]] coro::task<void> stop();

 private:
  using weak_lease = std::weak_ptr<v1::lease::state>;

  [[nodiscard]] coro::task<void> renew(lease_id id, coro::time_point until);
  [[nodiscard]] coro::task<void> run_renewing(lease_id id, coro::duration life);
  [[nodiscard]] coro::task<void> try_to_revoke(lease_id id);
  /// Null once the lease has ended, or the user has dropped it.
  [[nodiscard]] std::shared_ptr<v1::lease::state> living(lease_id id) const;
  void forget(lease_id id);

  line& line_;
  const std::function<void(lease_id)> released_;
  std::map<lease_id, weak_lease> leases_; ///< those that are not revoked
  coro::task_group renewing_;
  coro::task_group revoking_;
};

/// See v1::client::acquire(). It waits on `watching`.
[[nodiscard]] coro::task<v1::lock> acquire(lease_keeper* keeper, line* l, line* watching, std::string name,
                                           std::chrono::seconds ttl, std::string value, std::chrono::milliseconds wait);

} // namespace quorumd::library
