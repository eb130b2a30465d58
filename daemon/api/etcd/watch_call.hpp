#pragma once

#include "daemon/api/etcd/call_request.hpp"
#include "daemon/api/etcd/long_call.hpp"

#include <memory>

namespace quorumd::api::etcd {

/// Begins a call of etcd's Watch service. Null: the call was refused, and has ended.
[[nodiscard]] std::shared_ptr<long_call> open_watch(const call_context& context, call& c);

} // namespace quorumd::api::etcd
