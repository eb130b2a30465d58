#include "tests/daemon/node/group/group_rig.hpp"

// A group and its keyspace work with another ordering than Raft.
namespace quorumd::node::test::group_test {

TEST_CASE("group: writes and reads are answered in the order that the ordering commits") {
  group_rig r;
  r.stalled = true;
  r.put(1);
  r.get(2);
  CHECK(r.client.heard().empty());
  CHECK(r.the_group.depths().proposed == 1);
  CHECK(r.the_group.depths().reads == 1);
  r.stalled = false;
  r.put(3);
  CHECK(r.client.heard() == answers{"wrote 1", "wrote 3", "ranged 2"});
  CHECK(r.the_group.the_keyspace().store().keys() == 1);
}

TEST_CASE("group: at its end every request that waits is answered, and new ones are refused") {
  group_rig r;
  r.stalled = true;
  r.put(1);
  r.get(2);
  r.stop();
  CHECK(r.client.heard() == answers{failure(1, request_errc::unknown), failure(2, request_errc::shutting_down)});
  r.put(3);
  r.get(4);
  r.stop(); // no turn runs any more
  CHECK(r.client.heard() == answers{failure(3, request_errc::shutting_down), failure(4, request_errc::shutting_down)});
}

} // namespace quorumd::node::test::group_test
