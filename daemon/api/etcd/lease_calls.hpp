#pragma once

#include "daemon/api/etcd/call_request.hpp"
#include "daemon/api/etcd/long_call.hpp"

#include <memory>

namespace quorumd::api::etcd {

/// etcd's Lease service, except LeaseKeepAlive.
void serve_lease(const call_request& r);
/// Begins a LeaseKeepAlive.
[[nodiscard]] std::shared_ptr<long_call> open_keep_alive(const call_context& context, call& c);

} // namespace quorumd::api::etcd
