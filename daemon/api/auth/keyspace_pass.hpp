#pragma once

#include "daemon/api/tenant_shares.hpp"
#include "daemon/node/keyspace/keyspace_directory.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace quorumd::api {

/// The right of one connection to use its keyspace. It keeps the keyspace in memory, and holds a place in the
/// keyspace's share. A change of the catalog may end the right, and it never returns. Belongs to the connection's loop.
class keyspace_pass {
 public:
  struct holder {
    std::string certificate{}; ///< the name in its certificate; empty: it has none
    bool is_admin = false;     ///< it uses the admin socket, which no share limits
    /// The keyspace that lists the certificate, as keyspace_directory::keyspace_of_certificate() said at the selection.
    std::optional<std::string> listed_by{};
  };

  /// Whether the keyspace admits the client. If only its authentication does, its users decide about each request.
  [[nodiscard]] static bool admits(const node::keyspace_directory::listing& l, const holder& who);

  /// A null `tenant` means `default`. The pass leaves the `share` at its end.
  keyspace_pass(const node::keyspace_directory& directory, tenant_shares& shares, holder who,
                std::shared_ptr<node::keyspace_host> tenant, tenant_shares::share* share)
      : directory_(directory)
      , shares_(shares)
      , holder_(std::move(who))
      , tenant_(std::move(tenant))
      , share_(share) {}
  ~keyspace_pass();
  keyspace_pass(const keyspace_pass&) = delete;
  keyspace_pass& operator=(const keyspace_pass&) = delete;

  /// Why the connection must end; null if it may continue. Cheap while the catalog does not change.
  [[nodiscard]] const char* objection() {
    if (ended_ == nullptr && (directory_.changes() != seen_ || (by_users_ && !tenant_->auth().needs_users())))
      ended_ = judge();
    return ended_;
  }
  /// Whether the certificate belongs to another keyspace than at the selection. From any loop.
  [[nodiscard]] bool certificate_moved() const;

  /// Whether a keyspace may list the certificate without this member's knowledge. No keyspace lists one before all
  /// members know that there are keyspaces (node::certificate_claims).
  [[nodiscard]] bool may_be_listed() const { return directory_.changes() != 0; }

  [[nodiscard]] node::keyspace_host* tenant() const { return tenant_.get(); }
  /// Null: only the node's limits apply.
  [[nodiscard]] tenant_shares::share* share() const { return share_; }

 private:
  [[nodiscard]] const char* judge();

  const node::keyspace_directory& directory_;
  tenant_shares& shares_;
  const holder holder_;
  const std::shared_ptr<node::keyspace_host> tenant_;
  tenant_shares::share* const share_;
  std::uint64_t seen_ = 0; ///< the directory's changes at the last judgement
  bool by_users_ = false;  ///< only the keyspace's authentication admits the client
  const char* ended_ = nullptr;
};

} // namespace quorumd::api
