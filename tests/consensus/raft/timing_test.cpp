#include "harness.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

namespace timing_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

namespace {

/// Node 1, which has just heard its leader, node 2.
struct following : subject {
  explicit following(std::uint32_t patience, options o = options_of(1))
      : subject(o, state_with(3)) {
    c.set_timing(patience, 1);
    c.step(id(2), heartbeat{.term = term(1), .commit = {}, .round = 0});
    settle();
  }
  std::uint32_t ticks_until_it_asks() {
    std::uint32_t ticks = 0;
    do {
      c.tick();
      ++ticks;
    } while (all_of<vote_request>(settle()).empty() && ticks < 1000);
    return ticks;
  }
  bool grants_pre_vote() {
    c.step(id(3), vote_request{.term = term(2), .last_index = {}, .last_term = {}, .pre_vote = true});
    return all_of<vote_response>(settle()).at(0).second.granted;
  }
};

} // namespace

TEST_CASE("timing: a follower campaigns after one to two times its patience, and then waits the configured time") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    following s(10, options_of(1, seed));
    const std::uint32_t first = s.ticks_until_it_asks();
    CHECK((first >= 10 && first < 20));
    CHECK(s.ticks_until_it_asks() >= 30);
  }
}

TEST_CASE("timing: a follower refuses votes for as long as its patience") {
  for (const std::uint32_t patience : {10U, 100U}) {
    following s(patience);
    s.tick(patience - 1);
    CHECK_FALSE(s.grants_pre_vote());
    s.tick(1);
    CHECK(s.grants_pre_vote());
  }
}

TEST_CASE("timing: more patience counts at once, but does not delay the election after a broken stream") {
  following patient(10);
  patient.tick(9);
  patient.c.set_timing(100, 1);
  CHECK(patient.ticks_until_it_asks() >= 91);

  following bereft(10);
  bereft.c.stream_reset(id(2));
  bereft.c.set_timing(100, 1);
  CHECK(bereft.ticks_until_it_asks() <= 5);
}

TEST_CASE("timing: the patience is never below the lease") {
  options o = options_of(1);
  o.lease_ticks = 25;
  CHECK(following(10, o).ticks_until_it_asks() >= 25);
}

TEST_CASE("timing: a leader steps down after its patience without a quorum") {
  subject s(options_of(1), state_with(3));
  s.win(3);
  s.c.set_timing(100, 5);
  s.tick(100);
  CHECK(s.c.soft().role == role::leader);
  s.tick(1);
  CHECK(s.c.soft().role == role::follower);
}

TEST_CASE("timing: each heartbeat keeps the promise of the one before, while the interval changes and entries flow") {
  cluster c(3);
  c.elect(1);
  std::uint32_t now = 0;
  std::uint32_t due = 0;
  std::uint32_t promised = 0;
  c.drop = [&](const envelope& e) {
    if (const auto* h = std::get_if<heartbeat>(&e.message); h != nullptr && e.to == id(2)) {
      promised = h->within_us / 10'000;
      due = now + promised;
    }
    return false;
  };
  c.run(10);
  CHECK(promised == 0);
  for (const std::uint32_t interval : {1U, 5U, 2U, 7U}) {
    c[1].set_timing(60, interval);
    for (int i = 0; i < 23; ++i) {
      REQUIRE(c.propose(1, "x"));
      c.settle();
      ++now;
      c.run(1);
      REQUIRE((promised == 0 || now < due));
    }
    CHECK(promised == interval);
  }
}

namespace {

std::uint32_t ticks_until_commit(std::uint32_t patience) {
  subject s(options_of(1), state_with(3));
  s.c.set_witnesses({id(3)});
  s.win(3);
  s.c.set_timing(patience, 1);
  for (const std::uint64_t n : {2, 3}) s.c.step(id(n), accepted(1, 1));
  s.tick(1);
  std::vector<proposal> one;
  one.push_back(make_proposal("x"));
  REQUIRE(s.c.propose(one).has_value());
  std::uint32_t ticks = 0;
  for (s.settle(); s.c.commit() < log_index(2) && ticks < 1000; ++ticks) {
    s.c.step(id(3), accepted(1, 2));
    s.tick(1);
    s.settle();
  }
  return ticks;
}

} // namespace

TEST_CASE("timing: with a witness, a write waits the configured time for a second copy, whatever the patience is") {
  CHECK(ticks_until_commit(10) == 30);
  CHECK(ticks_until_commit(100) == 30);
}

TEST_CASE("mutant: a short election timeout shortens the wait for a second copy") {
  const planted_bug planted(bug::witness_by_patience);
  CHECK(ticks_until_commit(10) == 10);
}

} // namespace timing_test
