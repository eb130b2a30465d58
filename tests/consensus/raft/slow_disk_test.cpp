#include "harness.hpp"

#include "consensus/raft/random.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace slow_disk_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

namespace {

// Every sync takes 30 to 60 ticks, as long as an election timeout, or a given time. Writes that arrive meanwhile share
// the next sync.
class slow_cluster {
 public:
  slow_cluster(std::uint64_t nodes, std::uint64_t seed, std::uint32_t least = 30, std::uint32_t most = 60)
      : c(
            nodes, [](options&) {}, seed)
      , random_(seed)
      , least_(least)
      , most_(most)
      , syncs_(nodes) {
    for (std::uint64_t n = 1; n <= nodes; ++n) c.at(n).slow_disk = true;
  }

  void run(std::uint32_t ticks) {
    for (; ticks > 0; --ticks) {
      for (std::uint64_t n = 1; n <= c.size(); ++n) turn(n);
      c.run(1);
    }
  }
  // The leader with the highest term that has committed an entry of that term; 0 if there is none.
  std::uint64_t leader() {
    std::uint64_t found = 0;
    for (std::uint64_t n = 1; n <= c.size(); ++n)
      if (c.at(n).c && c[n].soft().serving && (found == 0 || c[n].hard().term > c[found].hard().term)) found = n;
    return found;
  }
  // Proposes the command to each new leader. Returns the ticks until a node has applied it.
  std::uint32_t ticks_to_commit(const std::string& command, std::uint32_t most) {
    for (std::uint32_t ticks = 0; ticks < most; ++ticks) {
      run(1);
      for (std::uint64_t n = 1; n <= c.size(); ++n)
        if (c.at(n).c && std::count(c.at(n).commands.begin(), c.at(n).commands.end(), command) != 0) return ticks;
      const std::uint64_t n = leader();
      if (n != 0 && c[n].hard().term > proposed_in_ && c.propose(n, command)) proposed_in_ = c[n].hard().term;
    }
    return most;
  }
  // Sets the duration of the node's syncs.
  void syncs_take(std::uint64_t n, std::uint32_t ticks) { syncs_[n - 1].takes = ticks; }
  void crash(std::uint64_t n) {
    c.crash(n);
    syncs_[n - 1] = {};
    proposed_in_ = term();
  }

  cluster c;

 private:
  struct sync {
    std::uint32_t left = 0;
    std::size_t writes = 0;
    std::uint32_t takes = 0; // 0: random
  };

  void turn(std::uint64_t n) {
    sync& s = syncs_[n - 1];
    if (!c.at(n).c || !c.at(n).slow_disk) return;
    if (s.writes != 0 && --s.left == 0)
      for (; s.writes != 0; --s.writes) c.persist_one(n);
    c.pump(n);
    if (s.writes != 0 || c.at(n).writes.empty()) return;
    s.left = s.takes != 0 ? s.takes : least_ + random_.below(most_ - least_ + 1);
    s.writes = c.at(n).writes.size();
  }

  random_source random_;
  const std::uint32_t least_;
  const std::uint32_t most_;
  std::vector<sync> syncs_;
  term proposed_in_;
};

// The number of 20 commands that three nodes commit in slightly more syncs. Each sync takes longer than a leader's disk
// may stall.
std::size_t committed_slowly(std::uint64_t seed, bug b) {
  const planted_bug planted(b);
  slow_cluster s(3, seed, 65, 75);
  if (s.ticks_to_commit("first", 3000) == 3000) return 0;
  for (int i = 0; i < 20; ++i) {
    if (const std::uint64_t leader = s.leader(); leader != 0) (void)s.c.propose(leader, "x");
    s.run(100);
  }
  s.run(200);
  std::size_t most = 0;
  for (std::uint64_t n = 1; n <= 3; ++n) most = std::max(most, s.c.at(n).commands.size());
  return most - 1;
}

// The term in which a node with a fast disk leads two with slow disks. If it does not lead after 3,000 ticks, the term
// at that time.
term elected_by_slow_voters(std::uint64_t seed, bug b) {
  const planted_bug planted(b);
  slow_cluster s(3, seed, 65, 75);
  s.c.at(1).slow_disk = false;
  for (int i = 0; i < 3000 && !s.c[1].soft().serving; ++i) s.run(1);
  return s.c[1].hard().term;
}

} // namespace

// Once at the start, and once without the leader, when both survivors are needed. Each step of an election waits for a
// sync, so an election takes about 250 ticks. A split vote costs one more.
TEST_CASE("case 5: with disks as slow as the election timeout, a leader is elected within a few terms") {
  for (const std::uint64_t nodes : {3, 5})
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
      CAPTURE(nodes);
      CAPTURE(seed);
      slow_cluster s(nodes, seed);
      CHECK(s.ticks_to_commit("a", 1200) < 1200);
      const std::uint64_t first = s.leader();
      REQUIRE(first != 0);
      const term before = s.c[first].hard().term;
      CHECK(before <= term(8));
      s.crash(first);
      CHECK(s.ticks_to_commit("b", 1200) < 1200);
      const std::uint64_t second = s.leader();
      REQUIRE(second != 0);
      CHECK(s.c[second].hard().term <= before + 8);
      CHECK(s.c.seen.broken() == "");
    }
}

// The leader's writes wait longer than the limit for a stall, but its disk finishes one after another.
TEST_CASE("case 29: a leader whose disk is slow but finishes its writes stays") {
  slow_cluster s(3, 1);
  REQUIRE(s.ticks_to_commit("a", 1200) < 1200);
  const std::uint64_t leader = s.leader();
  const soft_state before = s.c[leader].soft();
  for (int i = 0; i < 100; ++i) {
    CHECK(s.c.propose(leader, "b"));
    s.run(10);
  }
  CHECK(s.c[leader].soft() == before);
  CHECK(s.c.at(leader).commands.size() > 50);
}

// Another leader would be as slow, and each election costs several syncs.
TEST_CASE("case 29: a leader stays where all disks stall alike") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    CHECK(committed_slowly(seed, bug::none) >= 20);
  }
}

TEST_CASE("mutant: leaders that yield to equally slow disks commit little") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    CHECK(committed_slowly(seed, bug::yield_to_slow_disk) < 10);
  }
}

// The disk slows down with each write, but never stops. Followers acknowledge entries that the leader's disk has not
// written yet.
TEST_CASE("case 29: under load, a leader whose disk becomes slow gives way to one with a fast disk") {
  slow_cluster s(3, 1, 1, 1);
  REQUIRE(s.ticks_to_commit("a", 1200) < 1200);
  const std::uint64_t first = s.leader();
  for (std::uint32_t sync = 10; sync <= 90; sync += 10) {
    s.syncs_take(first, sync);
    for (std::uint32_t tick = 0; tick < 4 * sync; ++tick) {
      if (const std::uint64_t leader = s.leader(); leader != 0) (void)s.c.propose(leader, "x");
      s.run(1);
    }
    if (sync <= 50) CHECK(s.leader() == first);
  }
  CHECK(s.leader() != first);
  CHECK(s.leader() != 0);
}

// The voters need more than an election timeout to store their votes.
TEST_CASE("case 5: a candidate with a fast disk waits longer and longer for voters with slow disks") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    CHECK(elected_by_slow_voters(seed, bug::none) <= term(8));
  }
}

TEST_CASE("mutant: a candidate that does not back off needs many terms with slow voters") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    CHECK(elected_by_slow_voters(seed, bug::stand_again_soon) > term(20));
  }
}

} // namespace slow_disk_test
