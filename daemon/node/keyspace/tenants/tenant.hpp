#pragma once

#include "daemon/node/keyspace/tenants/tenant_cluster.hpp"
#include "daemon/node/keyspace/tenants/tenant_log.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// A keyspace of the catalog, with everything that keeps it apart from the rest of its group. Belongs to the
/// group's loop, except for the functions of keyspace_host. It must end there.
class tenant final : public keyspace_host, public std::enable_shared_from_this<tenant>, private observer {
 public:
  tenant(tenant_context& c, client::keyspace_record record, applier::tenant_store from);
  ~tenant() override;

  [[nodiscard]] const client::keyspace_record& record() const { return record_; }
  /// The name stays.
  void change(const client::keyspace_record& to);
  /// The store goes to tenant_context::discard with this object.
  void discard_later() { discards_ = true; }
  /// Its figures now.
  [[nodiscard]] client::keyspace_row row();

  // keyspace_host
  void submit(std::vector<write_request>& batch) override { pass_on(batch); }
  void submit(std::vector<read_request>& batch) override { pass_on(batch); }
  void room_returned() override { context_.host.room_returned(); }
  void call(std::move_only_function<void(keyspace&)> f) override;
  [[nodiscard]] keyspace& the_keyspace() override { return *keyspace_; }
  [[nodiscard]] group_id group_number() const override { return context_.host.group_number(); }
  [[nodiscard]] kv::keyspace_id keyspace_id() const override { return id_; }
  [[nodiscard]] std::string_view keyspace_name() const override { return record_.name; }
  [[nodiscard]] const leader_presence& leader() const override { return context_.turn.leader; }
  [[nodiscard]] const auth_view& auth() const override { return keyspace_->accounts().view(); }
  void audit(const audit_record& r) const override;
  [[nodiscard]] const wire::local_identity& self() const override { return self_; }
  [[nodiscard]] std::vector<wire::member> members() const override { return context_.host.members(); }

 private:
  template <class Request>
  void pass_on(std::vector<Request>& batch) {
    for (Request& r : batch) r.keyspace = id_;
    context_.host.submit(batch);
  }

  // observer
  void entry_applied(const entry& e, const kv::store&) override {
    keyspace_->activity().count_write();
    log_.entry_applied(e);
  }
  void history_spared(std::string_view, revision deletion) override {
    context_.turn.observer.history_spared(record_.name, deletion);
  }
  void audited(const audit_record& r) override { audit(r); }
  void quota_nearly_used(bool is, std::uint64_t, std::uint64_t) override {
    context_.turn.observer.keyspace_nearly_full(record_.name, is);
  }

  tenant_context& context_;
  const kv::keyspace_id id_;
  client::keyspace_record record_;
  const wire::local_identity self_;
  tenant_log log_;
  std::unique_ptr<applier> state_;
  readiness ready_;
  tenant_cluster cluster_;
  std::unique_ptr<keyspace> keyspace_;
  bool discards_ = false;
};

} // namespace quorumd::node
