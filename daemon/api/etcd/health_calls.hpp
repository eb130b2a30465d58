#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// gRPC's Health service.
void serve_health(const call_request& r);

} // namespace quorumd::api::etcd
