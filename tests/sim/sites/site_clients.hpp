#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/sites/location.hpp"

#include <string>

namespace quorumd::sim {

/// The clients of a centre or a site. They change its own keys, try to change its copies, and compact its history.
class site_clients {
 public:
  site_clients(client_host& h, location& l, const std::deque<copied_prefix>& copies, prng p);

  [[nodiscard]] coro::task<void> work(coro::time_point until);
  /// Changes some keys, and tries to pass that revision. It may compact afterwards.
  [[nodiscard]] coro::task<void> write_past(revision passed);
  /// Replaces the copy's mark, as an operator does.
  [[nodiscard]] coro::task<void> reset(std::string prefix);
  /// Lets all copies drop the writes that this cluster has lost, as an operator does.
  [[nodiscard]] coro::task<void> accept_losses();
  /// Sets the limits of all copies here. 0 restores the default.
  [[nodiscard]] coro::task<void> limit_copies(std::uint64_t bytes);

 private:
  [[nodiscard]] coro::task<void> change_own(std::uint64_t changes);
  [[nodiscard]] coro::task<void> attack_copy();
  [[nodiscard]] coro::task<client::call_result> send(kv::command c);
  [[nodiscard]] coro::task<client::call_result> call(client::client_body body);

  client_host& host_;
  location& at_;
  const std::deque<copied_prefix>& copies_;
  prng random_;
  const bool compacts_;
  const std::uint64_t keys_;
  const coro::duration think_most_;
  client::client* client_ = nullptr;
};

} // namespace quorumd::sim
