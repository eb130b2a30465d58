#include "harness.hpp"

#include <doctest/doctest.h>

namespace witness_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

namespace {

/// Leads a cluster of n whose last node is a witness. Its first entry is committed, and all nodes have it.
struct led : subject {
  explicit led(std::uint64_t n)
      : subject(options_of(1), state_with(n)) {
    c.set_witnesses({id(n)});
    win(n);
    for (std::uint64_t i = 2; i <= n; ++i) c.step(id(i), accepted(1, 1));
    settle();
    look(*this);
  }
  /// Ticks once, after all nodes have answered.
  static void look(subject& s) { s.tick(1); }
  void propose() {
    std::vector<proposal> one;
    one.push_back(make_proposal("x"));
    REQUIRE(c.propose(one).has_value());
    settle();
  }
  void hear(std::uint64_t n) {
    c.step(id(n), heartbeat_response{.term = term(1), .round = 0});
    settle();
  }
};

} // namespace

TEST_CASE("witness: it votes and never campaigns") {
  options o = options_of(3);
  o.witness = true;
  subject s(o, state_with(3));
  s.tick(200);
  s.c.campaign();
  s.c.step(id(1), timeout_now{term(0)});
  CHECK(s.settle().empty());
  CHECK(s.c.soft() == soft_state{role::follower, node_id(), term(0), false});
  s.c.step(id(1), vote_request{.term = term(1), .last_index = log_index(0), .last_term = term(0)});
  const auto votes = all_of<vote_response>(s.settle());
  REQUIRE(votes.size() == 1);
  CHECK(votes[0].second.granted);
}

TEST_CASE("witness: it never gets the leadership") {
  led s(3);
  CHECK_FALSE(s.c.transfer_leadership(id(3)));
  s.propose();
  s.c.step(id(3), accepted(1, 2));
  s.settle();
  CHECK(s.c.transfer_target() == id(2)); // although the witness holds more
}

TEST_CASE("witness: an entry counts only if another member with data holds it too") {
  led s(3);
  s.propose();
  s.c.step(id(3), accepted(1, 2));
  s.settle();
  CHECK(s.c.commit() == log_index(1)); // only one disk would hold the entry
  s.c.step(id(2), accepted(1, 2));
  s.settle();
  CHECK(s.c.commit() == log_index(2));
}

TEST_CASE("witness: it counts if the other member is silent") {
  led s(3);
  s.propose();
  s.c.step(id(3), accepted(1, 2));
  for (int i = 0; i < 32; ++i) {
    s.hear(3);
    s.tick(1);
  }
  s.settle();
  CHECK(s.c.soft().role == role::leader);
  CHECK(s.c.commit() == log_index(2));
  s.propose(); // the next one is committed at once
  s.c.step(id(3), accepted(1, 3));
  s.settle();
  CHECK(s.c.commit() == log_index(3));
}

TEST_CASE("witness: it counts if the other member answers without catching up") {
  led s(3);
  s.propose();
  s.c.step(id(3), accepted(1, 2));
  for (int i = 0; i < 60 && s.c.commit() == log_index(1); ++i) {
    for (const std::uint64_t n : {2, 3}) s.hear(n);
    CHECK(s.c.quiet_ticks() == 0);
    s.tick(1);
  }
  CHECK(s.c.commit() == log_index(2));
}

TEST_CASE("witness: a member that is far behind and catches up delays no commit") {
  led s(3);
  for (int i = 0; i < 40; ++i) { // only the witness accepts entries
    for (const std::uint64_t n : {2, 3}) s.hear(n);
    s.tick(1);
  }
  s.propose();
  s.c.step(id(3), accepted(1, 2));
  for (int i = 0; i < 60; ++i) {
    for (const std::uint64_t n : {2, 3}) s.hear(n);
    s.tick(1);
  }
  REQUIRE(s.c.commit() == log_index(2));
  for (int i = 3; i < 20; ++i) {
    s.propose();
    s.c.step(id(3), accepted(1, static_cast<std::uint64_t>(i)));
    s.settle();
    CHECK(s.c.commit() == log_index(static_cast<std::uint64_t>(i)));
    s.c.step(id(2), accepted(1, 1)); // the member is alive
  }
}

// Otherwise the witness could hold a longer log than all electable members, with entries that the leader lost in a
// power cut.
TEST_CASE("witness: it gets only entries that a member with data holds durably") {
  led s(3);
  std::vector<proposal> one;
  one.push_back(make_proposal("x"));
  REQUIRE(s.c.propose(one).has_value());
  s.take();
  auto sent = all_of<append_request>(s.out.messages);
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].first == id(2)); // members with data get the entry while this node writes it
  SUBCASE("this node") {
    s.c.persisted(s.out.number);
  }
  SUBCASE("another member") {
    s.c.step(id(2), accepted(1, 2));
  }
  CHECK(s.c.has_ready());
  s.take();
  sent = all_of<append_request>(s.out.messages);
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].first == id(3));
  REQUIRE(sent[0].second.entries.size() == 1);
  CHECK(text_of(sent[0].second.entries[0]) == "x");
}

TEST_CASE("witness: a leader that ignores it sends it no uncommitted entry, and steps down beside it") {
  led s(3);
  s.c.ignore_witnesses(true);
  std::vector<proposal> one;
  one.push_back(make_proposal("x"));
  REQUIRE(s.c.propose(one).has_value());
  s.take();
  s.c.persisted(s.out.number);
  CHECK_FALSE(s.c.has_ready());
  SUBCASE("the other member takes the entry") {
    s.c.step(id(2), accepted(1, 2));
    s.take();
    const auto sent = all_of<append_request>(s.out.messages);
    REQUIRE(sent.size() == 1);
    CHECK(sent[0].first == id(3));
  }
  SUBCASE("the other member is silent") {
    for (std::uint32_t i = 0; i <= options_of(1).election_ticks; ++i) {
      s.hear(3);
      s.tick(1);
    }
    CHECK(s.c.soft().role == role::follower);
  }
}

TEST_CASE("witness: a node asks for its pre-vote as soon as it no longer ignores it") {
  subject s(options_of(1), state_with(3));
  s.c.set_witnesses({id(3)});
  const auto asked = [&] {
    s.take();
    const auto sent = all_of<vote_request>(s.out.messages);
    REQUIRE(sent.size() == 1);
    return sent[0].first;
  };
  s.c.ignore_witnesses(true);
  s.c.campaign();
  CHECK(asked() == id(2));
  s.c.ignore_witnesses(false);
  CHECK(asked() == id(3));
}

// A node that becomes a learner or is removed cannot lead afterwards.
TEST_CASE("witness: a leader's copies do not count once it leaves") {
  led s(4);
  REQUIRE(s.c.change_members(these({2, 4}, {1, 3}), {}).has_value());
  s.settle();
  const auto sent_to_witness = [&] {
    for (const auto& [to, m] : all_of<append_request>(s.out.messages))
      if (to == id(4) && !m.entries.empty()) return true;
    return false;
  };
  s.propose();
  s.take();
  CHECK_FALSE(sent_to_witness());
  s.c.step(id(3), accepted(1, 3)); // nor do those of another member that leaves
  s.take();
  CHECK_FALSE(sent_to_witness());
  s.c.step(id(2), accepted(1, 3));
  s.take();
  CHECK(sent_to_witness());
}

TEST_CASE("witness: with five members, the three others decide as usual") {
  led s(5);
  s.propose();
  s.c.step(id(2), accepted(1, 2));
  s.settle();
  CHECK(s.c.commit() == log_index(1));
  s.c.step(id(5), accepted(1, 2)); // two other members have the data, or may soon
  s.settle();
  CHECK(s.c.commit() == log_index(2)); // with the leader and the second member
}

} // namespace witness_test
