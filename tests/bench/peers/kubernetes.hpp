#pragma once
// Requests in the form that Kubernetes' API server sends.

#include "rpc.pb.h"

#include <cstdint>
#include <string>

namespace quorumd::peers {

namespace pb = etcdserverpb;

inline std::string end_of_prefix(std::string prefix) {
  ++prefix.back();
  return prefix;
}

/// The transaction puts the value if the key still has that revision, and otherwise reads the key. It allocates nothing
/// if `txn` holds an earlier update.
inline void set_update(pb::TxnRequest& txn, const std::string& key, std::int64_t revision, const std::string& value) {
  if (txn.compare().empty()) {
    txn.add_compare()->set_target(pb::Compare::MOD);
    txn.add_success();
    txn.add_failure();
  }
  txn.mutable_compare(0)->set_key(key);
  txn.mutable_compare(0)->set_mod_revision(revision);
  pb::PutRequest& put = *txn.mutable_success(0)->mutable_request_put();
  put.set_key(key);
  put.set_value(value);
  txn.mutable_failure(0)->mutable_request_range()->set_key(key);
}

inline pb::WatchRequest watch_of(const std::string& prefix, std::int64_t start_revision) {
  pb::WatchRequest request;
  pb::WatchCreateRequest& watch = *request.mutable_create_request();
  watch.set_key(prefix);
  watch.set_range_end(end_of_prefix(prefix));
  watch.set_prev_kv(true);
  watch.set_start_revision(start_revision);
  return request;
}

} // namespace quorumd::peers
