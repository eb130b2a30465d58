#include "tests/daemon/api/etcd/served_rig.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace txn_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// Large transactions whose single lists are within their limits.
namespace {

constexpr std::string_view txn_call = "/etcdserverpb.KV/Txn";

/// `each` operations in a list, and lists nested `deep` levels. The innermost operations read a key.
void nest(pb::TxnRequest& t, std::size_t each, int deep, const std::string& key) {
  for (std::size_t i = 0; i < each; ++i) {
    pb::RequestOp& o = *t.add_success();
    if (deep == 0)
      o.mutable_request_range()->set_key(key);
    else
      nest(*o.mutable_request_txn(), each, deep - 1, key);
  }
}

pb::TxnRequest nested(std::size_t each, int deep, const std::string& key) {
  pb::TxnRequest t;
  t.add_success()->mutable_request_put()->set_key("written");
  nest(t, each, deep, key);
  return t;
}

} // namespace

// 17,576 reads and a put, which is more than any command may have.
TEST_CASE("txn: more operations than a command may have, in lists that are short") {
  served_rig s;
  grpc_client& c = s.client;
  for (const std::size_t each : {26U, 40U}) {
    const auto refused = c.call(txn_call, nested(each, 2, "k"));
    CHECK(refused.code == "3");
    CHECK(refused.text == "etcdserver: too many operations in txn request");
  }
  CHECK(c.call(txn_call, nested(20, 2, "k")).ok()); // 8,000
  CHECK(c.call(txn_call, nested(1, 0, "k")).ok());
}

// The keys are within the limit of a request, but the whole command is too large for the log.
TEST_CASE("txn: more than an entry of the log holds") {
  served_rig s;
  grpc_client& c = s.client;
  const auto refused = c.call(txn_call, nested(24, 2, std::string(80, 'k')));
  CHECK(refused.code == "3");
  CHECK(refused.text == "etcdserver: request is too large");
  CHECK(c.call(txn_call, nested(16, 2, std::string(80, 'k'))).ok());
}

} // namespace txn_test
