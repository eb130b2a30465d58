#include "daemon/node/common/requests/keyspace_queue.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::node::test::keyspace_queue_test {
namespace {

write_request request_of(std::uint64_t keyspace, std::uint32_t client) {
  return {.to = {.slot = client}, .keyspace = kv::keyspace_id(keyspace)};
}

} // namespace

TEST_CASE("keyspace_queue: a hundred clients get no more for their keyspace than one") {
  keyspace_queue<write_request> q;
  for (std::uint32_t i = 0; i != 1000; ++i) {
    q.add(request_of(2, i % 100));
    q.add(request_of(3, 100));
  }
  std::size_t of_one = 0;
  for (int i = 0; i != 800; ++i) {
    of_one += q.next()->keyspace == kv::keyspace_id(3) ? 1U : 0U;
    q.spent(512, true);
  }
  CHECK(of_one == 400);
  CHECK(q.size() == 1200);
}

TEST_CASE("keyspace_queue: a keyspace that must wait holds no other one up") {
  keyspace_queue<write_request> q;
  q.add(request_of(2, 0));
  q.add(request_of(3, 1));
  REQUIRE(q.next()->keyspace == kv::keyspace_id(2));
  q.block();
  REQUIRE(q.next()->keyspace == kv::keyspace_id(3));
  q.spent(1, true);
  CHECK(q.next() == nullptr);
  CHECK(q.has_blocked());
  q.unblock();
  CHECK(q.next()->keyspace == kv::keyspace_id(2));
  q.erase_if([](const write_request&) { return true; });
  CHECK(q.empty());
  CHECK(q.next() == nullptr);
}

} // namespace quorumd::node::test::keyspace_queue_test
