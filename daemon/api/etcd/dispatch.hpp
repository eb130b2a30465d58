#pragma once

#include "daemon/api/etcd/call_request.hpp"
#include "daemon/api/etcd/long_call.hpp"

#include <memory>

/// Passes each call to the service of etcd's API that it belongs to.
namespace quorumd::api::etcd {

/// For a call with one message.
void dispatch(const call_request& r);
/// For a call with many messages. Null: the call was refused, and has ended.
[[nodiscard]] std::shared_ptr<long_call> open_stream(const call_context& context, call& c);

} // namespace quorumd::api::etcd
