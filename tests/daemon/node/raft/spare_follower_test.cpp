#include "daemon/node/raft/spare_follower.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::test::spare_follower_test {

namespace {

using namespace std::chrono_literals;

/// A follower that gets an entry every 3 ms, and has just seen a commit that did not need it.
struct spare_rig {
  spare_rig() {
    REQUIRE(syncs_for(16, 1ms) == 16);
    follower.was_not_needed();
  }
  bool arrives(std::size_t bytes = 1) { return follower.gathers(last = last.next(), bytes, now); }
  int syncs_for(int entries, coro::duration commit_after) {
    int syncs = 0;
    for (; entries != 0; --entries, now += 3ms) {
      if (!arrives()) {
        follower.flushed();
        ++syncs;
      }
      follower.committed(last, now + commit_after);
    }
    return syncs;
  }

  spare_follower follower{{.time = 25ms, .writes = 64, .bytes = 1000}};
  coro::time_point now = coro::time_point() + 1h;
  log_index last;
};

} // namespace

TEST_CASE("spare follower: it syncs once for many entries, and later measures again") {
  spare_rig r;
  CHECK(r.syncs_for(500, 1ms) == 50);
  r.syncs_for(12, 1ms);
  CHECK(r.syncs_for(100, 1ms) == 100);
}

TEST_CASE("spare follower: a late commit ends the gathering") {
  spare_rig r;
  REQUIRE(r.arrives());
  CHECK(r.follower.due() == r.now + 3ms);
  r.follower.committed(r.last.prev(), r.now += 3ms);
  r.follower.flushed();
  r.follower.was_not_needed();
  CHECK(r.syncs_for(10, 1ms) == 10);
}

TEST_CASE("spare follower: it writes at once again if commits are slower without it") {
  spare_rig r;
  CHECK(r.syncs_for(16, 1500us) == 1);
  CHECK(r.syncs_for(16, 1ms) == 16);
}

TEST_CASE("spare follower: a large or a rare entry does not wait") {
  CHECK_FALSE(spare_rig().arrives(1000));
  spare_rig r;
  r.now += 1s;
  CHECK_FALSE(r.arrives());
}

} // namespace quorumd::node::test::spare_follower_test
