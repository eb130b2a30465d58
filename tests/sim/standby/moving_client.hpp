#pragma once

#include "daemon/client/client.hpp"
#include "tests/sim/client_host.hpp"
#include "tests/sim/keyspaces/keyspace_history.hpp"
#include "tests/sim/standby/place.hpp"

#include <array>
#include <span>

namespace quorumd::sim {

/// A client of a tenant that moves. It does not know which place is open, and treats both as members of one cluster:
/// their answers must be linearizable together, no lease ends early, and a watch continues at the other place.
class moving_client {
 public:
  static constexpr std::chrono::seconds ttl_most{6};

  /// It learns of the second place only once that is a standby, because an empty keyspace would take its writes.
  moving_client(client_host& h, std::span<const place, 2> places, keyspace_history& history, prng p);

  [[nodiscard]] coro::task<void> work(coro::time_point until);
  /// Tries both places until one acknowledges a write.
  [[nodiscard]] coro::task<void> write_once();

 private:
  [[nodiscard]] coro::task<client::call_result> send(client::client_body body);
  [[nodiscard]] coro::task<void> step();
  [[nodiscard]] coro::task<bool> write();
  [[nodiscard]] coro::task<void> read(bool stale);
  [[nodiscard]] coro::task<void> watch();
  [[nodiscard]] coro::task<void> lease();
  [[nodiscard]] coro::task<void> fill_and_delete(std::uint64_t hundreds);
  [[nodiscard]] bool has_two_places();
  [[nodiscard]] coro::time_point now() const { return host_.clock().now(); }
  void complain(const std::string& what) { host_.complain("a tenant that moves", what); }

  client_host& host_;
  const std::span<const place, 2> places_;
  keyspace_history& history_;
  prng random_;
  const bool compacts_ = random_.below(3) == 0;
  const coro::duration think_most_;
  std::size_t at_ = 0;               ///< the place that it asks
  client::client* client_ = nullptr; ///< null: the next request opens one
  coro::time_point began_;           ///< the latest request
  bool knows_second_ = false;
  revision written_;
  kv::change_place watched_;
};

} // namespace quorumd::sim
