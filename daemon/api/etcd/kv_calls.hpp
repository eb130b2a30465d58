#pragma once

#include "daemon/api/etcd/call_request.hpp"

namespace quorumd::api::etcd {

/// etcd's KV service.
void serve_kv(const call_request& r);
/// Writes the Txn or DeleteRange whose dry run has passed.
void write_after_dry_run(const call_request& r);

} // namespace quorumd::api::etcd
