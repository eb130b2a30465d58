#pragma once

#include "daemon/api/auth/route_rules.hpp"
#include "daemon/api/budget/budget.hpp"
#include "daemon/node/keyspace/keyspace_directory.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace quorumd::api {

/// The right of one connection to use its keyspace. It keeps the keyspace in memory, and holds a slot in the
/// keyspace's budget. A change of the catalog or of the routes may end the right, and it never returns. Belongs to the
/// connection's loop.
class keyspace_pass {
 public:
  struct holder : client_arrival {
    /// The keyspace that lists the certificate, as keyspace_directory::keyspace_of_certificate() said at the selection.
    std::optional<std::string> listed_by{};
    /// A majority has confirmed that no keyspace had claimed the certificate when the client connected.
    bool is_unclaimed = false;
  };

  /// Whether the keyspace admits the client. If only its authentication does, its users decide about each request.
  [[nodiscard]] static bool admits(const node::keyspace_directory::listing& l, const holder& who);

  /// Why the certificate must not name a user of the tenant: another keyspace may have claimed it. Nothing if it may.
  [[nodiscard]] static std::optional<route_fault>
  doubt_about_claim(const node::keyspace_directory& d, const node::keyspace_host& tenant, const holder& who);

  /// A null `tenant` means `default`.
  keyspace_pass(const route_rules& rules, std::shared_ptr<const node::cluster_routes> selected_by,
                const member_budget& member, holder who, std::shared_ptr<node::keyspace_host> tenant,
                member_budget::tenant_slot slot)
      : rules_(rules)
      , selected_by_(std::move(selected_by))
      , member_(member)
      , holder_(std::move(who))
      , tenant_(std::move(tenant))
      , slot_(std::move(slot)) {}
  keyspace_pass(const keyspace_pass&) = delete;
  keyspace_pass& operator=(const keyspace_pass&) = delete;

  /// Why the connection must end; nothing if it may continue. Cheap while the catalog does not change.
  [[nodiscard]] std::optional<route_fault> objection();
  /// A closed `default` keeps its connections, because health, metrics and joins are `for_all`.
  [[nodiscard]] std::optional<route_fault> objection_to_request(bool for_all);
  /// Why a new connection of this client would not get its keyspace; nothing if it would. From any loop.
  [[nodiscard]] std::optional<route_fault> misplacement() const;

  /// Whether a keyspace may list the certificate without this member's knowledge. No keyspace lists one before all
  /// members know that there are keyspaces (node::certificate_claims).
  [[nodiscard]] bool may_be_listed() const { return rules_.directory.changes() != 0; }
  [[nodiscard]] bool has_certificate() const { return !holder_.certificate.empty(); }
  /// Whether the client may have got `default` only because this member lags.
  [[nodiscard]] bool is_provisional() const;

  [[nodiscard]] node::keyspace_host* tenant() const { return tenant_.get(); }
  /// Null: only the node's limits apply.
  [[nodiscard]] shared_budget* budget() const { return slot_.budget.get(); }

 private:
  [[nodiscard]] std::uint64_t changes() const {
    return rules_.routes.changes() + (tenant_ || holder_.encrypted ? rules_.directory.changes() : 0);
  }
  [[nodiscard]] std::optional<route_fault> closure() const {
    return closure_ && !rules_.by_default.auth().needs_users() ? closure_ : std::nullopt;
  }
  [[nodiscard]] std::optional<route_fault> judge();
  [[nodiscard]] std::optional<route_fault> route_change() const;

  const route_rules rules_;
  const std::shared_ptr<const node::cluster_routes> selected_by_;
  const member_budget& member_;
  const holder holder_;
  const std::shared_ptr<node::keyspace_host> tenant_;
  const member_budget::tenant_slot slot_;
  std::uint64_t seen_ = 0;             ///< changes() at the last judgement
  bool by_users_ = false;              ///< only the keyspace's authentication admits the client
  std::optional<route_fault> closure_; ///< see route_rules::closure_for()
  bool was_admitted_ = false;          ///< `default` has been open to the client
  std::optional<route_fault> ended_;
};

} // namespace quorumd::api
