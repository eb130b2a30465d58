#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// etcd's Lock service.
void serve_lock(const call_request& r);
/// etcd's Election service.
void serve_election(const call_request& r);

} // namespace quorumd::api::etcd
