#pragma once

#include "daemon/node/control/certificate_claims.hpp"
#include "daemon/node/control/group_lookup.hpp"
#include "daemon/node/keyspace/tenants/catalog_service.hpp"

#include <utility>
#include <vector>

namespace quorumd::node {

/// Takes the operator's requests about keyspaces and backups, and passes each to the group that it is about. Before the
/// first creation of a keyspace, it decides the number of groups. Belongs to the first group's loop.
class group_router final : public keyspace_service {
 public:
  group_router(keyspace_set& of_first, const group_lookup& groups)
      : context_(of_first.context())
      , table_(of_first.tenants())
      , own_(of_first.the_catalog())
      , groups_(groups)
      , writer_(context_)
      , claims_(context_, table_, writer_,
                [this](const client::keyspace_request& r, coro::time_point deadline, keyspaces_receiver done) {
                  pass_on({r, deadline, std::move(done)});
                }) {}

  void ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
           keyspaces_receiver done) override;
  void copy_group(const client::snapshot_request& r, snapshot_receiver done) override;
  void ship_log(const client::log_request& r, log_receiver done) override;
  /// Tries again to reach groups that had not started; called a few times a second, and at the end.
  void maintain();

 private:
  struct job {
    client::keyspace_request what;
    coro::time_point deadline;
    keyspaces_receiver done;
  };
  struct parked {
    group_id to;
    job its;
  };

  void carry_out(job j);
  void decide_groups(job j);
  void gather(job j);
  void pass_on(job j);
  void pass_to(group_id to, job j);

  tenant_context& context_;
  const tenant_table& table_;
  catalog_service& own_;
  const group_lookup& groups_;
  catalog_writer writer_;
  certificate_claims claims_;
  std::vector<parked> parked_; ///< their sessions bound them
};

} // namespace quorumd::node
