#include "consensus/raft/quorum.hpp"
#include "daemon/node/group/group.hpp"
#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

// Whole nodes on virtual time: requests for changes of the members.
namespace quorumd::sim::members_test {
namespace {

using namespace std::chrono_literals;
using client::member_action;
using node::request_errc;

plan with_a_spare() {
  plan p;
  p.seed = 1;
  p.spares = 1;
  return p;
}

client::member_change change(member_action action, const std::string& name, const std::string& address) {
  return {.action = action, .members = {{.name = name, .address = address, .new_name = {}}}};
}

/// The node's answer to the request, within that time.
node::member_answer asked(test_cluster& w, node_id of, const client::member_change& c, coro::duration time = 5s) {
  std::optional<node::member_answer> answer;
  w.cluster().the_node(of).call([&](node::keyspace& space) {
    space.cluster().administration().members->change(c, node::at_follower::forward, {}, space.now() + time,
                                                     [&](const node::member_answer& a) { answer = a; });
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 10s));
  return *answer;
}

/// The node's answer to a node that wants to join.
node::member_answer asked_to_join(test_cluster& w, node_id of, node_id who) {
  std::optional<node::member_answer> answer;
  w.cluster().the_node(of).call([&](node::keyspace& space) {
    answer = space.cluster().administration().members->join({.name = name_of(who), .address = address_of(who)});
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 1s));
  return *answer;
}

/// A node that is away joins with the leader's answer.
void join(test_cluster& w, node_id who) {
  const node::member_answer answer = asked_to_join(w, w.cluster().leader(), who);
  REQUIRE_MESSAGE(answer.error == request_errc::none, answer.text);
  REQUIRE(w.until([&] { return w.cluster().down(who); }, 1s));
  w.cluster().join(who, node::introduction_from(answer.reply));
}

} // namespace

// Other nodes may not know that a member was removed. An empty disk may have forgotten a voter's votes.
TEST_CASE("only the leader lets a node join, and only as a learner") {
  test_cluster w(with_a_spare());
  w.go_on(1s);
  const node_id leader = w.cluster().leader();
  const node_id fourth(4);
  client::member_change added = change(member_action::add, name_of(fourth), address_of(fourth));
  added.promote = false;
  REQUIRE(asked(w, leader, added).error == request_errc::none);
  w.go_on(1s);
  CHECK(asked_to_join(w, w.follower(), fourth).error == request_errc::not_leader);
  CHECK(asked_to_join(w, leader, fourth).error == request_errc::none);
  CHECK(asked_to_join(w, leader, w.follower()).error == request_errc::refused);
}

// At first no data directory is in the log. A node that is added again under the same name has a new directory, while
// other members may still have a stream with the old one.
TEST_CASE("the data directory of a member that is removed at once is void") {
  test_cluster w(with_a_spare());
  const node_id gone = w.follower();
  const incarnation its = w.cluster().the_node(gone).self().incarnation;
  const node_id leader = w.cluster().leader();
  node::node& n = w.cluster().the_node(leader);
  const auto removal = change(member_action::remove, name_of(gone), {});
  while (asked(w, leader, removal).error != request_errc::none) w.go_on(10ms); // until the leader has met all members
  CHECK(n.the_keyspace().state().members().is_void(its));
}

// A node that is not the leader must not forward a request that the leader cannot read, because that would break the
// stream.
TEST_CASE("a too long address is refused by the leader, and by nodes that would forward it") {
  test_cluster w(with_a_spare());
  w.go_on(1s);
  const std::uint64_t streams = w.cluster().network().counters().connections;
  for (const node_id of : {w.cluster().leader(), w.follower()})
    for (const std::size_t host : {297U, 70'000U, 2'000'000U}) {
      CAPTURE(of.value());
      CAPTURE(host);
      const auto a = asked(w, of, change(member_action::update, "n1", std::string(host, 'a') + ":238"));
      CHECK(a.error == request_errc::invalid);
      const auto long_name = asked(w, of, change(member_action::add, "n4" + std::string(host, 'a'), "n4:2380"));
      CHECK(long_name.error == request_errc::invalid);
    }
  w.go_on(1s);
  CHECK(w.cluster().network().counters().connections == streams);
  CHECK(asked(w, w.follower(), change(member_action::update, "n1", "n1:2380")).error == request_errc::none);
}

// A member without a name is called by its address. After a move it has another name, which the rest of the change must
// use.
TEST_CASE("a member without a name gets the new priority together with its new address") {
  test_cluster w(with_a_spare());
  w.go_on(1s);
  const node_id leader = w.cluster().leader();
  const node_id fourth(4);
  const std::string address = address_of(fourth);
  REQUIRE(asked(w, leader, change(member_action::add, address, address)).error == request_errc::none);
  node::node& n = w.cluster().the_node(leader);
  // The member has started, but has no name of its own.
  n.the_group().deliver({.from = fourth,
                         .what = node::peer_event::kind::up,
                         .incarnation = incarnation(4444),
                         .members_index = {},
                         .name = {},
                         .client_address = {},
                         .messages = {},
                         .hold = {}});
  client::member_change moved = change(member_action::update, address, "elsewhere:4");
  moved.members[0].priority = 70;
  const auto a = asked(w, leader, moved);
  REQUIRE_MESSAGE(a.error == request_errc::none, a.text);
  const node::roster& now = n.the_raft().members().tracker().in_force();
  CHECK(now.records.size() == 4);
  REQUIRE(now.records.contains(fourth));
  CHECK(now.records.at(fourth).name == "elsewhere:4");
  CHECK(now.records.at(fourth).priority == 70);
}

// The new member applies the log one entry at a time. The log first names the leader's old data directory, and much
// later the new one.
TEST_CASE("a node that joins accepts the log of a leader that was replaced since") {
  plan p = with_a_spare();
  p.group.raft.append_bytes_max = 1;
  p.group.raft.inflight_appends_max = 1;
  p.group.snapshots.every_entries = 1'000'000;
  test_cluster w(std::move(p));
  w.go_on(2s); // all three are recorded
  const node_id replaced = w.follower();
  w.cluster().expel(replaced, "its disk is lost");
  w.go_on(1s);
  const auto replace = asked(w, w.cluster().leader(), change(member_action::replace, name_of(replaced), {}));
  REQUIRE_MESSAGE(replace.error == request_errc::none, replace.text);
  join(w, replaced);
  const auto votes = [&] {
    const auto& voters = w.core(w.cluster().leader()).members().voters;
    return std::ranges::contains(voters, replaced);
  };
  REQUIRE(w.until([&] { return w.cluster().leader() && votes(); }, 10s));
  w.go_on(2s); // its new directory is recorded
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& space) {
    space.cluster().administration().members->transfer_leadership(
        {.to = name_of(replaced)}, node::at_follower::refuse, {}, space.now() + 5s, [](const node::member_answer&) {});
  });
  REQUIRE(w.until([&] { return w.cluster().leader() == replaced; }, 10s));
  w.go_on(1s);

  const node_id fourth(4);
  REQUIRE(asked(w, replaced, change(member_action::add, name_of(fourth), address_of(fourth))).error ==
          request_errc::none);
  join(w, fourth);
  CHECK(w.until([&] { return w.cluster().up(fourth) && w.core(fourth).last_index() == w.core(replaced).last_index(); },
                20s));
  CHECK(w.cluster().leader() == replaced);
}

// Neither the leader nor a forwarding node starts a change after the client's deadline.
TEST_CASE("a late change of the members gets the same answer from the leader and from others") {
  test_cluster w(with_a_spare());
  w.go_on(1s);
  for (const node_id of : {w.cluster().leader(), w.follower()}) {
    CAPTURE(of.value());
    CHECK(asked(w, of, change(member_action::update, "n1", "n1:2380"), -1ms).error == request_errc::timeout);
  }
}

// A voter with an empty log would stop all writes while another member is away.
TEST_CASE("a new member votes only after it has caught up") {
  plan p = with_a_spare();
  p.group.snapshots.every_entries = 1'000'000; // it gets the log, not a snapshot
  p.group.raft.append_bytes_max = 1;
  p.group.raft.inflight_appends_max = 1;
  test_cluster w(p);
  const node_id leader = w.cluster().leader();
  const node_id fourth(4);
  const auto write = [&](int count) {
    const std::string value(1000, 'v');
    for (int i = 0; i < count; ++i) w.add(kv::put{.key = "k", .value = value, .lease = {}});
    w.submit();
    REQUIRE(w.until([&] { return w.all_answered(); }, 300s));
  };
  const auto admit = [&](member_action action) {
    client::member_change c = change(action, name_of(fourth), address_of(fourth));
    c.promote = true;
    const node::member_answer answer = asked(w, leader, c);
    REQUIRE_MESSAGE(answer.error == request_errc::none, answer.text);
    join(w, fourth);
    REQUIRE(w.until([&] { return raft::is_voter(w.core(leader).members(), fourth); }, 600s));
  };
  SUBCASE("for the first time") {
    write(5000);
    admit(member_action::add);
  }
  SUBCASE("with an empty disk, within a second after it had caught up with a short log") {
    w.go_on(2s);
    admit(member_action::add);
    w.go_on(50ms); // the promotion ends
    w.cluster().expel(fourth, "its disk is lost");
    write(500);
    admit(member_action::replace);
  }
  CHECK(w.core(leader).last_index() - w.core(fourth).last_index() < 100);
}

// Its acknowledgements take longer than the interval of the leader's checks, and the log has grown at each check.
TEST_CASE("a distant learner becomes a voter during writes") {
  for (const coro::duration way : {24ms, 60ms}) {
    CAPTURE(way / 1ms);
    plan p = with_a_spare();
    p.network.delay_least = p.network.delay_most = way;
    p.wal.segment_bytes = std::size_t{256} << 10;
    p.wal.reserve_bytes = 65536;
    test_cluster w(p);
    w.go_on(2s);
    const node_id leader = w.cluster().leader();
    const node_id fourth(4);
    client::member_change added = change(member_action::add, name_of(fourth), address_of(fourth));
    added.promote = true;
    REQUIRE(asked(w, leader, added).error == request_errc::none);
    join(w, fourth);
    const auto votes = [&] { return raft::is_voter(w.core(leader).members(), fourth); };
    for (int i = 0; i < 2500 && !votes(); ++i) {
      w.add(kv::put{.key = "k", .value = "v", .lease = {}});
      w.submit();
      w.go_on(2ms);
    }
    CHECK(votes());
  }
}

// The first disk was never recorded. Its acknowledgements do not apply to the second disk.
TEST_CASE("a new member that loses its disk and joins again gets the whole log, and counts when it votes") {
  for (const bool by_hand : {false, true}) {
    CAPTURE(by_hand);
    test_cluster w(with_a_spare());
    w.add(kv::put{.key = "k", .value = "v", .lease = {}});
    w.submit();
    REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
    w.go_on(2s);
    const node_id leader = w.cluster().leader();
    const node_id fourth(4);
    client::member_change added = change(member_action::add, name_of(fourth), address_of(fourth));
    added.promote = !by_hand;
    REQUIRE(asked(w, leader, added).error == request_errc::none);
    join(w, fourth);
    const auto acknowledged = [&] {
      for (const raft::peer_progress& p : w.core(leader).progress())
        if (p.id == fourth) return p.match.value() != 0;
      return false;
    };
    REQUIRE(w.until(acknowledged, 5s));
    REQUIRE_FALSE(w.cluster().the_node(leader).the_keyspace().state().members().recorded(fourth));
    w.cluster().expel(fourth, "the test");
    REQUIRE(w.until([&] { return w.cluster().down(fourth); }, 5s));
    join(w, fourth);
    w.go_on(5s);
    CHECK(w.core(fourth).commit() == w.core(leader).commit());
    if (by_hand)
      REQUIRE(asked(w, leader, change(member_action::promote, name_of(fourth), {})).error == request_errc::none);
    REQUIRE(raft::is_voter(w.core(leader).members(), fourth));
    w.cluster().crash(w.follower(), false, 10'000h, "the test");
    w.add(kv::put{.key = "k", .value = "three of four", .lease = {}});
    w.submit();
    CHECK(w.until([&] { return w.all_answered(); }, 8s));
    CHECK(w.failures() == 0);
  }
}

// The witness cannot lead.
TEST_CASE("a leader that stops with only a witness left does not wait for a successor") {
  plan p;
  p.seed = 1;
  p.first_witness = true;
  test_cluster w(p);
  w.go_on(2s);
  const node_id leader = w.cluster().leader();
  w.cluster().crash(node_id(3 - leader.value()), false, 10'000h, "the test");
  w.go_on(2s);
  w.cluster().stop(leader, 10s, 10'000h);
  CHECK(w.until([&] { return w.cluster().down(leader); }, 1s));
}

} // namespace quorumd::sim::members_test
