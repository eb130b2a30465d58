#pragma once

#include "daemon/client/kept_leases.hpp"
#include "daemon/client/library/line.hpp"

#include <functional>
#include <memory>
#include <string>

/// Any thread may use it.
struct quorumd::v1::lease::state {
  state(std::shared_ptr<quorumd::client::lease_life> its, std::function<void()> release_it)
      : life(std::move(its))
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

/// The library's calls about leases and locks, as v1::client describes them. Belongs to the library's loop.
class lease_calls {
 public:
  /// `dropped` is called on any thread when the user has dropped a lease. It must make the keeper release that lease.
  lease_calls(line& l, line& watching, client::kept_leases& keeper, std::function<void(lease_id)> dropped)
      : line_(l)
      , watching_(watching)
      , keeper_(keeper)
      , dropped_(std::move(dropped)) {}

  [[nodiscard]] coro::task<v1::lease> grant(std::chrono::seconds ttl);
  [[nodiscard]] coro::task<std::int64_t> revoke(v1::lease l);
  [[nodiscard]] coro::task<v1::lock> acquire(std::string name, std::chrono::seconds ttl, std::string value,
                                             std::chrono::milliseconds wait);

 private:
  [[nodiscard]] coro::task<std::shared_ptr<v1::lease::state>> new_lease(std::chrono::seconds ttl);

  line& line_;
  line& watching_;
  client::kept_leases& keeper_;
  const std::function<void(lease_id)> dropped_;
};

} // namespace quorumd::library
