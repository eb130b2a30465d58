#pragma once

#include "daemon/node/tenants/tenant_table.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::node {

/// Carries out the operator's requests about keyspaces. It checks each against the current catalog, and makes one
/// transaction of it. So a crash leaves a keyspace whole or absent. Belongs to the group's loop.
class catalog_desk final : private reply_sink {
 public:
  catalog_desk(tenant_context& c, tenant_table& table)
      : context_(c)
      , table_(table) {}

  /// The caller has the right.
  void ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
           keyspaces_receiver done);

 private:
  struct job {
    client::keyspace_request what;
    credentials_ref by;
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
  [[nodiscard]] write_request write_for(job j, proposal command);
  [[nodiscard]] std::string objection_to(const client::keyspace_request& r) const;
  [[nodiscard]] client::keyspaces_reply rows_for(const client::keyspace_request& r) const;
  void ended(std::uint64_t id, request_errc why, std::string text);

  // reply_sink
  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to& to, request_errc why, std::string_view detail) override;
  void flush() override {}

  tenant_context& context_;
  tenant_table& table_;
  std::map<std::uint64_t, job> writing_;
  std::uint64_t last_id_ = 0;
};

} // namespace quorumd::node
