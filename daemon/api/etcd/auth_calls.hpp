#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// etcd's Auth service. Each call becomes a command, a question, or a request with a password.
void serve_auth(const call_request& r);

} // namespace quorumd::api::etcd
