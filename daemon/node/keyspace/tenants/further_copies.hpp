#pragma once

#include "daemon/node/keyspace/tenants/tenant_context.hpp"

namespace quorumd::node {

/// Gets a piece of a further group's snapshot for a client of `default`. Call it on the first group's loop, where the
/// answer comes too.
void copy_from_group(tenant_context& c, const group_caller& further, const client::snapshot_request& r,
                     snapshot_receiver done);

} // namespace quorumd::node
