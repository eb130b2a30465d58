#include "tests/daemon/api/etcd/served_rig.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>

namespace bounds_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// Requests of etcd's clients that members could not read from their logs.

// A change of members is in every member's log. An address that members cannot read there would stop them all.
TEST_CASE("grpc: a member's address that is too long is refused, and the node goes on") {
  served_rig s;
  for (const std::size_t host : {70'000U, 295U}) { // with the port, 295 is the shortest host that is too long
    CAPTURE(host);
    const std::string url = "http://" + std::string(host, 'a') + ":23800";
    pb::MemberUpdateRequest moved;
    moved.set_id(1);
    moved.add_peerurls(url);
    CHECK(s.client.call("/etcdserverpb.Cluster/MemberUpdate", moved).code == "3");
    pb::MemberAddRequest added;
    added.add_peerurls(url);
    CHECK(s.client.call("/etcdserverpb.Cluster/MemberAdd", added).code == "3");
  }
  pb::MemberUpdateRequest moved;
  moved.set_id(1);
  moved.add_peerurls("http://" + std::string(294, 'a') + ":23800");
  CHECK(s.client.call("/etcdserverpb.Cluster/MemberUpdate", moved).ok());
  CHECK(s.goes_on());
}

// Every member must understand every proposed command. So a command with such a revision is refused.
TEST_CASE("grpc: a revision beyond all possible ones is in the future, and the node goes on") {
  served_rig s;
  constexpr std::int64_t most = INT64_MAX;
  pb::CompactionRequest compact;
  compact.set_revision(most);
  const auto later = s.client.call("/etcdserverpb.KV/Compact", compact);
  CHECK(later.code == "11");
  CHECK(later.text == "etcdserver: mvcc: required revision is a future revision");

  const auto txn = [&](const pb::TxnRequest& t) { return s.client.call("/etcdserverpb.KV/Txn", t); };
  pb::TxnRequest future;
  *future.add_success()->mutable_request_put() = put_request("a", "1");
  future.add_success()->mutable_request_range()->set_key("a");
  future.mutable_success(1)->mutable_request_range()->set_revision(most);
  CHECK(txn(future).code == "11");
  pb::TxnRequest none; // a bound beyond all revisions stays a bound
  *none.add_success()->mutable_request_put() = put_request("a", "1");
  pb::RangeRequest& range = *none.add_success()->mutable_request_range();
  range.set_key("a");
  range.set_min_mod_revision(most);
  range.set_max_mod_revision(most);
  range.set_min_create_revision(most);
  range.set_max_create_revision(most);
  const auto found = txn(none);
  REQUIRE(found.ok());
  CHECK(found.as<pb::TxnResponse>().responses(1).response_range().kvs_size() == 0);
  CHECK(s.goes_on());
}

} // namespace bounds_test
