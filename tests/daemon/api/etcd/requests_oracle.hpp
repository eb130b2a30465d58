#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/protocol/protocol.hpp"

#include "rpc.pb.h"

/// Translates messages that protobuf has parsed. The results of daemon/api/etcd/encoding/requests must be equal.
namespace quorumd::testing::oracle {

[[nodiscard]] client::range_read read_of(const etcdserverpb::RangeRequest& r);
[[nodiscard]] kv::put put_of(const etcdserverpb::PutRequest& r);
[[nodiscard]] kv::delete_range delete_of(const etcdserverpb::DeleteRangeRequest& r);
[[nodiscard]] kv::compact compact_of(const etcdserverpb::CompactionRequest& r);
[[nodiscard]] kv::result<kv::txn> txn_of(const etcdserverpb::TxnRequest& r);

} // namespace quorumd::testing::oracle
