#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "daemon/api/auth/keyspace_pass.hpp"
#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/budget/budget.hpp"
#include "daemon/node/keyspace/keyspace_directory.hpp"
#include "wire/request_error.hpp"

#include <memory>
#include <optional>
#include <string>
#include <variant>

namespace quorumd::api {

/// Selects the keyspace of a new connection, and decides whether it admits the client. The first of these decides: the
/// listener, the TLS server name, the certificate, the greeting. Without any, the keyspace is `default`. An unknown
/// name never leads there. Any loop may call it.
class keyspace_door {
 public:
  using arrival = client_arrival;
  struct entry {
    std::shared_ptr<keyspace_pass> pass{};         ///< null: `default`, whatever changes
    std::shared_ptr<const keyspace_route> route{}; ///< null: the members' usual addresses lead to the keyspace
    std::shared_ptr<const keyspace_hosts> hosts{}; ///< null: its requests may name any host
    /// The certificate may belong to another keyspace, so it names no user here. Keyspaces choose their users' names.
    bool is_foreign = false;
  };
  struct refusal {
    wire::request_errc code = wire::request_errc::refused;
    std::string text;         ///< has no unchecked bytes of the client
    std::string depends_on{}; ///< the keyspace whose current state may admit the client after all
  };

  keyspace_door(node::keyspace_host& by_default, const node::route_table& routes, member_budget& budget)
      : default_(by_default)
      , routes_(routes)
      , budget_(budget) {}
  /// Call it before the first connection. Without a directory, only `default` exists.
  void set_directory(const node::keyspace_directory& d) { directory_ = &d; }

  using decision = std::variant<entry, refusal>;
  /// This member may lag, so a majority confirms its state before it refuses a client for good, and before a
  /// certificate names a user of a keyspace that does not list it. Runs on that loop.
  [[nodiscard]] coro::task<decision> enter(coro::loop* l, arrival a) const;

 private:
  struct selection {
    std::string name; ///< empty: the certificate's keyspace no longer lists it
    keyspace_route::by how = keyspace_route::by::nothing;
  };

  [[nodiscard]] static selection select(const keyspace_pass::holder& who, const node::cluster_routes& routes);
  /// Whether the client selects a tenant, with a certificate of which this member knows no claim.
  [[nodiscard]] bool depends_on_claims(const arrival& a) const;
  /// `knows_claims`: this member has all claims that were acknowledged before the client came.
  [[nodiscard]] decision decide(const arrival& a, bool knows_claims) const;
  [[nodiscard]] std::optional<refusal> objection_to(const selection& s, const keyspace_pass::holder& who) const;
  [[nodiscard]] route_rules rules() const { return {default_, *directory_, routes_}; }
  [[nodiscard]] refusal unknown(const std::string& name) const;

  node::keyspace_host& default_;
  const node::route_table& routes_;
  member_budget& budget_;
  const node::keyspace_directory* directory_ = nullptr;
};

} // namespace quorumd::api
