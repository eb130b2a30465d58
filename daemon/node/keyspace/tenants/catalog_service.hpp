#pragma once

#include "daemon/node/keyspace/tenants/catalog_writer.hpp"
#include "daemon/node/keyspace/tenants/tenant_table.hpp"

#include <format>
#include <optional>
#include <string>

namespace quorumd::node {

[[nodiscard]] inline std::string no_such_keyspace(const std::string& name) {
  return std::format("there is no keyspace {}: 'quorumd keyspace list' shows all", name);
}
[[nodiscard]] inline std::string keyspace_exists(const std::string& name) {
  return std::format("the keyspace {} exists already", name);
}

/// Calls `then` when the group's catalog has everything that was committed before this call. A leader asks a majority
/// too, because it may have been replaced.
void when_current(keyspace& root, coro::time_point deadline, std::function<void(request_errc)> then);

/// Carries out the operator's requests about the keyspaces of one group. It checks each against the current catalog,
/// and makes one transaction of it. So a crash leaves a keyspace whole or absent. Belongs to the group's loop.
class catalog_service {
 public:
  catalog_service(tenant_context& c, tenant_table& table)
      : context_(c)
      , table_(table)
      , writer_(c) {}

  /// The group_router has checked the caller, the name and the settings.
  void ask(const client::keyspace_request& r, coro::time_point deadline, keyspaces_receiver done);

 private:
  struct job {
    client::keyspace_request what;

    coro::time_point deadline;
    keyspaces_receiver done;
  };
  using item = catalog::item;

  void carry_out(job j);
  void create(job j);
  void change(job j, const item& found);
  void update(job j, const item& found);
  void load(job j, const item& found);
  void finish(job j, const item& found);
  /// Without a record, the keyspace is deleted.
  void store(job j, const std::optional<client::keyspace_record>& to);
  [[nodiscard]] catalog_writer::receiver answer_of(job j) const;
  [[nodiscard]] client::keyspaces_reply rows_for(const client::keyspace_request& r) const;

  tenant_context& context_;
  tenant_table& table_;
  catalog_writer writer_;
};

} // namespace quorumd::node
