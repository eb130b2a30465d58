#include "consensus/storage/posix_files.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "tests/cluster/cluster.hpp"
#include "tests/support/skip.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <filesystem>

// A member whose data differs from the others', although its files are valid.
namespace quorumd::testing::corrupt_test {
namespace {

const std::vector<std::string> often{"storage.snapshot_every_entries=200", "storage.trailing_entries=50",
                                     "storage.consistency_check=1s"};

bool has_snapshot(const std::string& data, group_id group = group_id(1)) {
  storage::posix_files files;
  return storage::open_newest_snapshot(files, data + "/snapshots", group).has_value();
}

/// Adds a thousand to the revision in the newest snapshot. So this member gives later writes other revisions than the
/// others do. Checksums and hashes are valid.
void falsify(const std::string& data, group_id group = group_id(1)) {
  storage::posix_files files;
  const auto reader = storage::open_newest_snapshot(files, data + "/snapshots", group);
  REQUIRE(reader.has_value());
  node::state_builder builder(kv::restoration{.as_of = {}, .raise = 1000, .without_sessions = false});
  for (bool more = true; more;) {
    const auto read = builder.read_on(**reader, std::size_t{1} << 20);
    REQUIRE(read.has_value());
    more = *read;
  }
  auto state = builder.finish();
  REQUIRE(state.has_value());
  REQUIRE(node::write_state(files, data + "/snapshots", (*reader)->info(), *state, {}).has_value());
}

void succeeds(const command_result& r) {
  REQUIRE_MESSAGE(r.code == 0, r.errors);
}

void fill_cluster(cluster& c) {
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(1000);
  import_run load(c);
  load.feed(words, 0, words.size());
  load.finish(words.size());
  for (std::size_t i = 0; i < c.size(); ++i) REQUIRE(eventually([&] { return has_snapshot(c.data(i)); }, seconds(10)));
}

/// Prepares a start of etcd's command line.
launch etcdctl_of(cluster& c, std::size_t i, const std::string& name, const std::vector<std::string>& words) {
  std::vector<std::string> all{"/usr/bin/env", "ETCDCTL_API=3", "/usr/bin/etcdctl", "--endpoints", c.endpoint(i)};
  all.insert(all.end(), words.begin(), words.end());
  return c.beside(name, std::move(all));
}

bool raised(cluster& c, std::size_t by, std::size_t of) {
  const command_result alarms = c.at(by, {"alarm", "list"});
  return alarms.output.contains(c.node_name(of)) && alarms.output.contains(" CORRUPT ");
}

} // namespace

TEST_CASE("a state that differs only in a further group raises the alarm, and fails the hash") {
  cluster c("corrupt-further",
            {.nodes = 3,
             .set = {"keyspaces.groups=2", "storage.snapshot_every_entries=100", "storage.consistency_check=1s"}});
  c.start_all();
  c.wait_all_healthy();
  const std::vector<std::string> names{"a", "b", "c", "d"}; // some are in group 2
  const auto put_everywhere = [&] {
    for (const std::string& name : names) (void)c.at(0, {"--keyspace", name, "put", "k", "v"});
  };
  for (const std::string& name : names)
    succeeds(c.run({"keyspace", "create", name, "--open", "--socket", c.socket(0)}));
  REQUIRE(eventually(
      [&] {
        put_everywhere();
        return has_snapshot(c.data(2), group_id(2));
      },
      seconds(120)));
  REQUIRE(eventually([&] { return c.at(0, {"hash"}).code == 0; }, seconds(30)));
  REQUIRE(c.stop(2) == 0);
  falsify(c.data(2), group_id(2));
  c.start(2);
  put_everywhere();

  REQUIRE(eventually([&] { return raised(c, 0, 2) && raised(c, 2, 2); }, seconds(30)));
  CHECK_FALSE(std::filesystem::exists(c.data(2) + "/corrupt")); // group 1 is sound
  const auto hash_fails = [&] {
    const command_result r = c.at(0, {"hash"});
    return r.code == 1 && r.errors.contains("of group 2");
  };
  CHECK(eventually(hash_fails, seconds(30)));
  for (const std::size_t i : {0U, 2U}) {
    const auto lists_alarm = [&] {
      raw_connection asks(c.client_place(i));
      std::string answer;
      return asks.send("POST /v3/maintenance/alarm HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: "
                       "2\r\n\r\n{}") &&
             asks.closed_within(seconds(10), &answer) && answer.contains("CORRUPT");
    };
    CHECK(eventually(lists_alarm, seconds(30)));
  }
}

TEST_CASE("etcdctl gets etcd's errors and alarm from a member whose state differs") {
  if (skips_without("/usr/bin/etcdctl")) return;
  cluster c("corrupt_etcdctl", {.nodes = 3, .set = often});
  fill_cluster(c);
  const std::size_t leader = c.wait_leader();
  const std::size_t odd = c.follower();
  REQUIRE(c.stop(odd) == 0);
  falsify(c.data(odd));
  c.start(odd);
  process watch(etcdctl_of(c, odd, "watch", {"watch", "--prefix", ""}));
  for (int i = 0; i < 5; ++i) succeeds(c.at(leader, {"put", "after", std::to_string(i)}));
  REQUIRE(eventually([&] { return raised(c, leader, odd) && raised(c, odd, odd); }, seconds(25)));
  REQUIRE(watch.wait(seconds(10)).has_value()); // the watch ended with an error
  REQUIRE(read_file(c.folder() + "/watch.err").contains("etcdserver: corrupt cluster"));
  process get(etcdctl_of(c, odd, "get", {"get", "after"}));
  REQUIRE(get.wait(seconds(10)).has_value());
  REQUIRE(read_file(c.folder() + "/get.err").contains("DataLoss"));
  process alarms(etcdctl_of(c, leader, "alarms", {"alarm", "list"}));
  REQUIRE(alarms.wait(seconds(10)) == 0);
  REQUIRE(read_file(c.folder() + "/alarms.out").contains(" alarm:CORRUPT"));
}

// The member notices it and serves nothing, even after a restart. The others continue, although another member was
// added that never started. The corrupt member returns with an empty data directory.
TEST_CASE("a member whose state differs serves nothing") {
  cluster c("corrupt", {.nodes = 3, .set = often});
  fill_cluster(c);
  const std::size_t leader = c.wait_leader();
  const std::size_t odd = c.follower();
  succeeds(c.at(leader, {"member", "add", "later=" + c.ip() + ":9", "--no-promote"}));
  REQUIRE(c.stop(odd) == 0);
  falsify(c.data(odd));
  c.start(odd);
  for (int i = 0; i < 5; ++i) succeeds(c.at(leader, {"put", "after", std::to_string(i)}));

  REQUIRE(c.logged_within(odd, "CORRUPT: its state differs from that of ", seconds(15)));
  REQUIRE(c.logged_within(odd, ", first between revisions ", seconds(1)));
  REQUIRE(eventually([&] { return raised(c, leader, odd) && raised(c, odd, odd); }, seconds(10)));
  const auto refused = [&] {
    const command_result read = c.run({"get", "after", "--stale", "--endpoint", c.endpoint(odd), "--timeout", "2s"});
    const command_result write = c.run({"put", "a", "b", "--endpoint", c.endpoint(odd), "--timeout", "2s"});
    return read.code != 0 && read.errors.contains("its state differs from that of ") && write.code != 0 &&
           write.errors.contains("its state differs from that of ");
  };
  REQUIRE(refused());
  raw_connection asks(c.client_place(odd));
  REQUIRE(asks.send("GET /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
  std::string health;
  REQUIRE(asks.closed_within(seconds(10), &health));
  REQUIRE_MESSAGE(health.ends_with("{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}"), health);
  const command_result verified = c.at(leader, {"status", "--verify"});
  REQUIRE(verified.code == 71);
  REQUIRE_MESSAGE(verified.errors.contains("the state of " + c.node_name(odd) + " differs from that of "),
                  verified.errors);
  succeeds(c.at(leader, {"put", "still", "here"}));
  // The others must not transfer the leadership to it.
  REQUIRE(c.at(leader, {"leader", "transfer", c.node_name(odd)}).code != 0);
  REQUIRE(c.stop(odd) == 0);
  c.start(odd);
  REQUIRE(eventually([&] { return c.status(odd).has_value(); }, seconds(10)));
  REQUIRE(refused());

  succeeds(c.at(leader, {"member", "remove", "later"}));
  succeeds(c.at(leader, {"member", "replace", c.node_name(odd), "--force", "--no-wait"}));
  c.kill(odd);
  std::filesystem::remove_all(c.data(odd));
  c.write_file(c.node_name(odd) + ".yaml", c.config_text(odd, {}, c.cluster_name()));
  c.start(odd, {"cluster.join=" + c.endpoint(leader)});
  c.wait_healthy(odd, seconds(30));
  REQUIRE(eventually([&] { return c.at(leader, {"alarm", "list"}).output.empty(); }, seconds(15)));
  succeeds(c.at(leader, {"status", "--verify"}));
}

// Without a majority of equal members, nobody knows the right data, so nobody serves. Members that equal a new majority
// serve again. A leader that differs transfers its leadership.
TEST_CASE("where no majority agrees nobody serves until one does") {
  cluster c("corrupt_two", {.nodes = 3, .set = often});
  fill_cluster(c);
  for (std::size_t i = 0; i < 3; ++i) REQUIRE(c.stop(i) == 0);
  falsify(c.data(0));
  c.start(0);
  c.start(1);
  for (const std::size_t i : {0, 1})
    REQUIRE(c.logged_within(i, "no majority of the members agrees on which is right", seconds(20)));
  REQUIRE(c.run({"get", "k", "--endpoint", c.endpoint(1), "--timeout", "2s"}).code != 0);
  c.start(2);
  REQUIRE(c.logged_within(1, "so it serves requests", seconds(15)));
  REQUIRE(eventually([&] { return c.run({"put", "a", "b", "--endpoint", c.endpoint(1)}).code == 0; }, seconds(15)));
  REQUIRE(eventually([&] { return raised(c, 1, 0) && !raised(c, 1, 2); }, seconds(10)));
  const auto row = c.status(1);
  REQUIRE(row.has_value());
  REQUIRE(row->corrupt.empty());
}

} // namespace quorumd::testing::corrupt_test
