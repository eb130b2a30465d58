#pragma once

#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"

#include <map>
#include <string>
#include <string_view>

namespace quorumd::node {

/// The cluster as the clients of a tenant see it. They can change nothing of it, and see the
/// figures of no other store. Belongs to the group's loop.
class tenant_cluster final : public cluster_view {
 public:
  tenant_cluster(cluster_view& whole, const applier& own, const wire::local_identity& self)
      : whole_(whole)
      , own_(own)
      , self_(self) {}

  [[nodiscard]] term current_term() const override { return whole_.current_term(); }
  [[nodiscard]] bool leads() const override { return whole_.leads(); }
  /// None, because a client that selects its keyspace by port or name would find `default` there.
  [[nodiscard]] std::string_view leader_address() const override { return {}; }
  [[nodiscard]] client::status_row own_status() const override;
  void collect_status(status_receiver done) override;
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const override {
    return whole_.corrupt_members();
  }
  [[nodiscard]] bool has_space() const override { return whole_.has_space(); }
  [[nodiscard]] client::members_reply members() const override { return as_own(whole_.members()); }
  [[nodiscard]] client::members_reply applied_members() const override { return as_own(whole_.applied_members()); }
  void copy_snapshot(const client::snapshot_request& r, snapshot_format f, kv::keyspace_id of,
                     snapshot_receiver done) override;

 private:
  [[nodiscard]] client::members_reply as_own(client::members_reply all) const;

  cluster_view& whole_;
  const applier& own_;
  const wire::local_identity& self_;
};

} // namespace quorumd::node
