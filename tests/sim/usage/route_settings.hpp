#pragma once

#include "tests/sim/cluster.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace quorumd::sim {

/// The routes in the members' configuration files. One member's file lacks some of them.
class route_settings final : private cluster::listener, private process::extension {
 public:
  static constexpr std::size_t tenants = 6;
  static constexpr std::uint16_t common_port = 2399; ///< its clients select a keyspace
  static constexpr const char* domain = "tenants.test";
  static constexpr const char* default_certificate = "operator";
  /// A tenant's keyspace and its certificate have this name.
  [[nodiscard]] static std::string tenant_name(std::size_t n) { return "guest" + std::to_string(n); }
  [[nodiscard]] static std::uint16_t tenant_port(std::size_t n) { return static_cast<std::uint16_t>(2400 + n); }

  route_settings(cluster& c, prng p);

  [[nodiscard]] const client::member_routes& of(node_id id) const { return id == lacking_ ? fewer_ : all_; }
  /// Whether that member runs, and has all routes in its file or from another member.
  [[nodiscard]] bool is_informed(node_id id) const;

 private:
  void starting(node_id id, process& p) override;
  void listen(node_id id, api::client_port& port, coro::network& n, coro::loop& l) override;

  cluster& cluster_;
  const node_id lacking_;
  client::member_routes all_;
  client::member_routes fewer_;
};

} // namespace quorumd::sim
