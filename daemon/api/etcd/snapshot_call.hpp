#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// etcd's Snapshot. It converts the member's newest snapshot that has everything acknowledged before the call.
void serve_snapshot(const call_request& r);

} // namespace quorumd::api::etcd
