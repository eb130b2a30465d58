#include "daemon/node/raft/members/incarnation_recorder.hpp"

#include "tests/daemon/node/members_world.hpp"

#include <map>

namespace quorumd::node::test::incarnation_recorder_test {

// The first data directory of a member counts: a wiped one may have forgotten votes.
TEST_CASE("incarnation recorder: records the first data directory of each connected member") {
  struct rig : members_world {
    std::map<node_id, incarnation> told;
    void incarnation_recorded(node_id id, incarnation i) override { told[id] = i; }
  } r;
  r.lead();
  const log_index before = r.core.last_index();
  r.meet(n2, incarnation(22));
  r.meet(n3, incarnation(33)); // no member
  r.incarnations.maintain(100);
  CHECK(r.told == std::map<node_id, incarnation>{{n1, incarnation(11)}, {n2, incarnation(22)}});
  CHECK(r.core.last_index() == before + 2);
  r.incarnations.maintain(120); // the entries may be on their way
  CHECK(r.core.last_index() == before + 2);
  r.settle();
  CHECK(r.state.members().recorded(n2) == incarnation(22));
  r.meet(n2, incarnation(23));
  r.incarnations.maintain(200);
  CHECK(r.core.last_index() == before + 2);
}

} // namespace quorumd::node::test::incarnation_recorder_test
