#pragma once

#include "tests/sim/usage/channel.hpp"
#include "tests/sim/usage/route_settings.hpp"
#include "tests/sim/usage/tenant_life.hpp"
#include "tests/sim/workload.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace quorumd::sim {

/// Clients that select a keyspace by port, server name or certificate, before, during and after its life. None may
/// reach another keyspace, act as another keyspace's user, or hear that an existing keyspace is missing.
class routed_tenants final : public workload {
 public:
  routed_tenants(client_host& h, keyspace_records& r);

  void start(coro::time_point until) override;
  void finish() override;

 private:
  enum class route : std::uint8_t { port, server_name, certificate };
  enum class operation : std::uint8_t { put, get, stale_get };
  struct visit {
    node_id member;
    std::size_t tenant = 0;
    route by = route::port;
    operation what = operation::put;
    std::size_t certificate = 0; ///< the tenant that owns it
  };

  /// Makes at least so many visits.
  [[nodiscard]] coro::task<void> wander(coro::time_point until, int visits);
  [[nodiscard]] visit draw();
  [[nodiscard]] channel::target target_of(const visit& v) const;
  [[nodiscard]] std::string text_of(const visit& v) const;
  /// Returns whether the member has served it.
  [[nodiscard]] coro::task<bool> make(visit v);
  [[nodiscard]] coro::task<void> visit_default();
  /// Returns the cluster id of the keyspace that has answered.
  [[nodiscard]] static coro::task<std::optional<std::uint64_t>> ask(channel& by, operation what, std::string key);
  [[nodiscard]] coro::task<void> insist(visit v);

  client_host& host_;
  cluster& cluster_;
  prng random_;
  route_settings routes_;
  std::deque<tenant_life> tenants_;
  std::map<std::uint64_t, std::string> names_; ///< by cluster id
  std::map<std::string, visit> foreign_keys_;  ///< `default` must never get them
  std::uint64_t visits_ = 0;
};

} // namespace quorumd::sim
