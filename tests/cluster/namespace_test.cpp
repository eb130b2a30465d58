#include "tests/cluster/networks.hpp"

#include <doctest/doctest.h>

#include <string>
#include <thread>
#include <vector>

namespace namespace_test {

// Each node has its own network namespace, and the one between them drops packets. So the kernel's TCP sees a real
// partition, with retransmissions, full windows and connections without an answer.
using namespace quorumd::testing;
using quorumd::wire::request_errc;

namespace {

/// Waits until the node knows that it no longer leads.
void wait_stepped_down(cluster& c, std::size_t i) {
  const auto follows = [&] {
    const auto row = c.status(i);
    return row && row->role != quorumd::raft::role::leader;
  };
  REQUIRE(eventually(follows, seconds(3)));
}

/// Puts through every node in turn, each within the time limit.
void put_through_all(cluster& c, const std::string& key, milliseconds at_most, std::vector<word>& acknowledged) {
  for (std::size_t i = 0; i < c.size(); ++i) {
    const word w{key + "." + c.node_name(i), "put through " + c.node_name(i)};
    const outcome o = put_once(c.client_place(i), w.key, w.value, at_most);
    REQUIRE_MESSAGE(o.code == request_errc::none, w.value << ": " << o.text);
    acknowledged.push_back(w);
  }
}

} // namespace

// The leader loses both others. It acknowledges nothing and answers no linearizable read. The others elect a leader,
// and an import continues. After the repair, it follows and has their writes and none of its own. This happens three
// times.
TEST_CASE("network: a leader that is cut off from all others") {
  networks net(3);
  if (!net.made()) return;
  // Each repair delivers late heartbeats, and two measured timeouts would then outlast the wait for a leader.
  cluster c("namespace_symmetric", {.set = {"raft.patience_max=2s"}, .hosts = net.hosts()});
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(6000);
  import_run run(c);
  bool unknown = false;
  for (std::size_t i = 0; i < 3; ++i) {
    const std::size_t old = c.wait_leader();
    run.feed(words, 2000 * i, 2000 * i + 1000);
    net.isolate(old);
    const outcome lost = put_once(c.client_place(old), "minority", "must not be acknowledged", milliseconds(1500));
    REQUIRE(lost.answered);
    REQUIRE(lost.code != request_errc::none);
    REQUIRE(lost.took < seconds(3));
    unknown = unknown || lost.code == request_errc::unknown;
    const std::size_t next = c.wait_leader(seconds(10), old);
    REQUIRE(next != old);
    wait_stepped_down(c, old);
    run.feed(words, 2000 * i + 1000, 2000 * (i + 1));
    REQUIRE(put_once(c.client_place(next), "majority", std::to_string(i), seconds(5)).code == request_errc::none);
    const command_result read = c.run({"get", "majority", "--endpoint", c.endpoint(old), "--timeout", "1s"});
    REQUIRE(read.code == 2);
    REQUIRE(read.output.empty());
    net.heal();
    c.wait_healthy(old, seconds(10));
  }
  run.finish(words.size());
  c.check_all_hold(words);
  if (!unknown) REQUIRE(c.anywhere({"get", "minority"}).code == 1);
}

// The leader's packets are lost, but it hears the others. They elect another leader, from which it learns that it no
// longer leads.
TEST_CASE("network: a leader that no follower hears") {
  networks net(3);
  if (!net.made()) return;
  cluster c("namespace_mute", {.hosts = net.hosts()});
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(6000);
  import_run run(c);
  run.feed(words, 0, 2000);
  const std::size_t mute = c.wait_leader();
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != mute) net.drop(mute, i);
  REQUIRE(c.wait_leader(seconds(10), mute) != mute);
  wait_stepped_down(c, mute);
  run.feed(words, 2000, 4000);
  const outcome refused = put_once(c.client_place(mute), "mute", "must not be acknowledged", milliseconds(1500));
  REQUIRE(refused.code != request_errc::none);
  net.heal();
  run.feed(words, 4000, 6000);
  run.finish(words.size());
  c.check_all_hold(words);
}

// The followers hear the leader, but their answers are lost. The leader steps down, although they see no problem.
// Another one leads, and the old leader, which gets no votes, does not disturb it.
TEST_CASE("network: a leader that hears no follower") {
  networks net(3);
  if (!net.made()) return;
  cluster c("namespace_deaf", {.hosts = net.hosts()});
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(6000);
  import_run run(c);
  run.feed(words, 0, 2000);
  const std::size_t deaf = c.wait_leader();
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != deaf) net.drop(i, deaf);
  const std::size_t next = c.wait_leader(seconds(10), deaf);
  wait_stepped_down(c, deaf);
  const auto before = c.status(next);
  REQUIRE(before.has_value());
  run.feed(words, 2000, 4000);
  std::this_thread::sleep_for(seconds(3)); // ten election timeouts
  const auto after = c.status(next);
  REQUIRE(after.has_value());
  CHECK(after->term == before->term);
  CHECK(after->leader == before->id);
  net.heal();
  run.feed(words, 4000, 6000);
  run.finish(words.size());
  c.check_all_hold(words);
}

// The followers cannot reach each other, which does not matter: the leader stays, and writes through every member work
// all the time.
TEST_CASE("network: followers that do not reach each other") {
  networks net(3);
  if (!net.made()) return;
  cluster c("namespace_followers", {.hosts = net.hosts()});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const auto before = c.status(leader);
  REQUIRE(before.has_value());
  const std::size_t one = (leader + 1) % 3;
  const std::size_t other = (leader + 2) % 3;
  REQUIRE(net.reaches(one, c.client_place(other)));
  net.cut(one, other);
  REQUIRE_FALSE(net.reaches(one, c.client_place(other)));
  auto words = make_words(6000);
  const std::size_t imported = words.size();
  import_run run(c);
  for (std::size_t i = 0; i < 6; ++i) {
    run.feed(words, 1000 * i, 1000 * (i + 1));
    put_through_all(c, "round" + std::to_string(i), seconds(2), words);
    std::this_thread::sleep_for(milliseconds(500));
  }
  run.finish(imported);
  const auto after = c.status(leader);
  REQUIRE(after.has_value());
  CHECK(after->leader == before->id);
  CHECK(after->term == before->term);
  c.check_all_hold(words); // also before the repair
  net.heal();
  c.check_all_hold(words);
}

// The leader and one follower cannot reach each other, and the third member reaches both. The third member hears the
// leader and gives the other one no vote, although that one has all entries. An import continues, and the follower gets
// the missing entries in the end.
TEST_CASE("network: a follower that only reaches the other follower") {
  networks net(3);
  if (!net.made()) return;
  cluster c("namespace_partial", {.hosts = net.hosts()});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  for (std::size_t i = 0; i < c.size(); ++i) // the last entries of the members themselves
    REQUIRE(c.logged_within(leader, "recording the data directory of " + c.node_name(i), seconds(10)));
  REQUIRE(c.anywhere({"put", "first", "1"}).code == 0);
  c.check_all_hold({{"first", "1"}});
  const auto before = c.status(leader);
  REQUIRE(before.has_value());
  const std::size_t away = (leader + 1) % 3;
  REQUIRE(net.reaches(away, c.client_place(leader)));
  net.cut(leader, away);
  REQUIRE_FALSE(net.reaches(away, c.client_place(leader)));
  std::this_thread::sleep_for(seconds(2));
  const auto words = make_words(6000);
  import_run run(c);
  for (std::size_t i = 0; i < 6; ++i) {
    run.feed(words, 1000 * i, 1000 * (i + 1));
    REQUIRE(put_once(c.client_place(leader), "round", std::to_string(i), seconds(2)).code == request_errc::none);
    std::this_thread::sleep_for(milliseconds(500));
  }
  const auto after = c.status(leader);
  REQUIRE(after.has_value());
  CHECK(after->leader == before->id);
  CHECK(after->term == before->term);
  run.finish(words.size());
  net.heal();
  c.check_all_hold(words);
}

} // namespace namespace_test
