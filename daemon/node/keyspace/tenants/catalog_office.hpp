#pragma once

#include "daemon/node/keyspace/tenants/catalog_desk.hpp"
#include "daemon/node/keyspace/tenants/certificate_claims.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Takes the operator's requests about keyspaces, and passes each to the catalog_desk of the group that has the name.
/// Before the first creation, it decides the number of groups. Belongs to the first group's loop.
class catalog_office {
 public:
  catalog_office(tenant_context& c, const tenant_table& table, catalog_desk& own, group_caller further)
      : context_(c)
      , table_(table)
      , own_(own)
      , further_(std::move(further))
      , writer_(c)
      , claims_(c, table, writer_,
                [this](const client::keyspace_request& r, coro::time_point deadline, keyspaces_receiver done) {
                  pass_on({r, deadline, std::move(done)});
                }) {}

  /// The caller has the right.
  void ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
           keyspaces_receiver done);
  /// Tries again to reach groups that had not started; called a few times a second, and at the end.
  void maintain();

 private:
  struct job {
    client::keyspace_request what;
    coro::time_point deadline;
    keyspaces_receiver done;
  };
  struct parked {
    group_id group;
    job its;
  };

  void carry_out(job j);
  void decide_groups(job j);
  void gather(job j);
  void pass_on(job j);
  void pass_to(group_id group, job j);

  tenant_context& context_;
  const tenant_table& table_;
  catalog_desk& own_;
  const group_caller further_;
  catalog_writer writer_;
  certificate_claims claims_;
  std::vector<parked> parked_; ///< their sessions bound them
};

} // namespace quorumd::node
