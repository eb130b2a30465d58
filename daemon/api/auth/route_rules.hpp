#pragma once

#include "daemon/node/common/members/route_table.hpp"
#include "daemon/node/keyspace/keyspace_directory.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::api {

/// The facts about a new connection. Empty texts are absent.
struct client_arrival {
  std::string listener{}; ///< the keyspace to which its listener belongs
  std::uint16_t port = 0; ///< that listener's port
  bool encrypted = false;
  std::string server_name{};
  std::string certificate{}; ///< the name in its certificate
  std::optional<std::string> greeting{};
  bool is_admin = false; ///< it uses the admin socket
};

/// Why a client does not get its keyspace, or loses it.
enum class route_fault : std::uint8_t {
  disputed_port,
  other_server_name,
  unlisted_domain,
  routes_unheard,
  routes_lost,
  default_closed,
  certificate_unasked,
  claims_unknown,
  certificate_moved,
  domains_learned,
  admission_unknown,
  keyspace_deleted,
  keyspace_reloaded,
  no_longer_admitted,
};
/// For the client.
[[nodiscard]] const char* describe(route_fault f);

/// Keeps tenants out of a wrong keyspace where a member's configuration or state lacks their route. From any loop.
struct route_rules {
  const node::keyspace_host& by_default;
  const node::keyspace_directory& directory;
  const node::route_table& routes;

  /// Why this member cannot tell the client's keyspace. `gets_default` is the outcome of its own selection.
  [[nodiscard]] std::optional<route_fault> doubt_about(const client_arrival& a, bool gets_default) const;
  /// Why `default` is closed to the client while its authentication is off.
  [[nodiscard]] std::optional<route_fault> closure_for(const client_arrival& a) const;
  /// Whether the client may have a certificate that only other members ask for.
  [[nodiscard]] bool may_miss_certificate(const client_arrival& a) const;
};

} // namespace quorumd::api
