#pragma once

#include "daemon/node/keyspace/keyspace_directory.hpp"
#include "daemon/node/keyspace/keyspace_scheduler.hpp"
#include "daemon/node/keyspace/tenants/tenant.hpp"
#include "daemon/node/state/catalog.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>

namespace quorumd::node {

/// Owns the group's tenants, and creates, changes and deletes them as the catalog says. Belongs to the
/// group's loop, except for the directory.
class tenant_table final : public apply_queues::owner {
 public:
  using listing = keyspace_directory::listing;
  using by_name = std::map<std::string, tenant*, std::less<>>;

  tenant_table(tenant_context& c, keyspace_scheduler& turns)
      : context_(c)
      , turns_(turns) {}

  /// Null if the group has no such keyspace, or has none any more. The catalog is one of them.
  [[nodiscard]] tenant* get(kv::keyspace_id id) const;
  /// Without the catalog.
  [[nodiscard]] const by_name& all() const { return names_; }
  [[nodiscard]] catalog listed() const;
  /// Calls f with the catalog and each other tenant, by id.
  template <class F>
  void each(F f) const {
    for (const auto& [id, t] : tenants_) f(*t);
  }

  /// The group has become ready, so the directory shows the keyspaces from now on.
  void open();
  /// Frees deleted keyspaces that nobody uses any more; called a few times a second.
  void maintain();

  // apply_queues::owner
  void change_catalog(entry e) override;
  void work_came(kv::keyspace_id id) override { turns_.wake_applier(tenants_.at(id)->the_keyspace()); }
  void replace_stores(std::vector<applier::tenant_store>& stores) override;

  // --- the directory, from any loop: see keyspace_directory ---
  [[nodiscard]] std::optional<listing> find(std::string_view name) const;
  [[nodiscard]] std::optional<std::string> claim_on(std::string_view name) const;
  [[nodiscard]] bool has_claims() const;
  [[nodiscard]] bool is_complete() const { return is_open_.load(); }
  [[nodiscard]] std::uint64_t changes() const { return changes_.load(); }

 private:
  tenant& add(client::keyspace_record record, applier::tenant_store from);
  void remove(tenant& t);
  void replace_store(tenant& t, applier::tenant_store& with);
  void follow(const std::string& name, log_index index);
  void change(tenant& t, const client::keyspace_record& to, log_index index);
  void build(tenant& t, log_index index);
  void publish(tenant& t);
  void list_certificates(const std::vector<std::string>& names);

  tenant_context& context_;
  keyspace_scheduler& turns_;
  absl::btree_map<kv::keyspace_id, std::shared_ptr<tenant>> tenants_;
  by_name names_;
  std::vector<std::shared_ptr<tenant>> deleted_;
  std::vector<std::unique_ptr<kv::store>> replaced_; ///< with parts; a snapshot may still read them

  // The directory, for any loop.
  mutable std::mutex mutex_; ///< held for one look-up, when a client connects or the catalog has changed
  std::map<std::string, listing, std::less<>> published_;
  std::map<std::string, std::string, std::less<>> certificates_;
  std::atomic<bool> is_open_{false};
  std::atomic<std::uint64_t> changes_{0};
};

} // namespace quorumd::node
