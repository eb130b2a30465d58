#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// etcd's Cluster service.
void serve_cluster(const call_request& r);

} // namespace quorumd::api::etcd
