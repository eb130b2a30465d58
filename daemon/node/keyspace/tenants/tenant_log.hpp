#pragma once

#include "daemon/node/keyspace/tenants/tenant_allowance.hpp"
#include "daemon/node/keyspace/tenants/tenant_context.hpp"

#include <span>

namespace quorumd::node {

/// The group's log as a tenant sees it. Every command that passes gets the keyspace's id, and
/// nothing else reaches the log. Belongs to the group's loop.
class tenant_log final : public command_log {
 public:
  /// `settings` are the newest in the catalog.
  tenant_log(tenant_context& c, kv::keyspace_id id, const client::keyspace_settings& settings)
      : context_(c)
      , id_(id)
      , settings_(settings) {}

  bool propose(std::span<const kv::command> commands) override { return context_.log.propose_for(id_, commands); }
  void submit(write_request r) override;
  void save_commit() override { context_.log.save_commit(); }
  [[nodiscard]] bool has_leader() const override { return context_.log.has_leader(); }
  [[nodiscard]] term serving_term() const override { return context_.log.serving_term(); }
  [[nodiscard]] bool leads_and_is_current() const override;
  /// The keyspace has applied the entry.
  void entry_applied(const entry& e);

 private:
  /// False: the request has failed.
  [[nodiscard]] bool admits(const write_request& r);

  tenant_context& context_;
  const kv::keyspace_id id_;
  const client::keyspace_settings& settings_;
  tenant_allowance allowance_;
};

} // namespace quorumd::node
