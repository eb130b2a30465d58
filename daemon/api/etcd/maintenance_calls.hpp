#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// etcd's Maintenance service, except Snapshot.
void serve_maintenance(const call_request& r);

} // namespace quorumd::api::etcd
