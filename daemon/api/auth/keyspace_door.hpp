#pragma once

#include "daemon/api/auth/keyspace_pass.hpp"
#include "daemon/api/keyspace_route.hpp"
#include "daemon/api/tenant_shares.hpp"
#include "daemon/node/keyspace/keyspace_directory.hpp"
#include "wire/request_error.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace quorumd::api {

/// Selects the keyspace of a new connection, and decides whether it admits the client. The first of these decides: the
/// listener, the TLS server name, the certificate, the greeting. Without any, the keyspace is `default`. An unknown
/// name never leads there. Any loop may call it.
class keyspace_door {
 public:
  /// The facts about a new connection. Empty texts are absent.
  struct arrival {
    std::string listener{}; ///< the keyspace to which its listener belongs
    std::uint16_t port = 0; ///< that listener's port
    bool encrypted = false;
    std::string server_name{};
    std::string certificate{}; ///< the name in its certificate
    std::optional<std::string> greeting{};
    bool is_admin = false;
  };
  struct entry {
    std::shared_ptr<keyspace_pass> pass{};         ///< null: `default`, and no change of the catalog concerns it
    std::shared_ptr<const keyspace_route> route{}; ///< null: the members' usual addresses lead to the keyspace
    std::shared_ptr<const keyspace_hosts> hosts{}; ///< null: its requests may name any host
    /// The certificate may belong to another keyspace, so it names no user here. Keyspaces choose their users' names.
    bool is_foreign = false;
  };
  struct refusal {
    wire::request_errc code = wire::request_errc::refused;
    std::string text; ///< has no unchecked bytes of the client
  };

  keyspace_door(const node::keyspace_host& by_default, std::vector<std::string> domains, tenant_shares& shares)
      : default_(by_default)
      , domains_(std::move(domains))
      , shares_(shares) {}
  /// Call it before the first connection. Without a directory, only `default` exists.
  void set_directory(const node::keyspace_directory& d) { directory_ = &d; }

  [[nodiscard]] std::variant<entry, refusal> enter(const arrival& a) const;

 private:
  [[nodiscard]] refusal unknown(const std::string& name) const;

  const node::keyspace_host& default_;
  const std::vector<std::string> domains_;
  tenant_shares& shares_;
  const node::keyspace_directory* directory_ = nullptr;
};

} // namespace quorumd::api
