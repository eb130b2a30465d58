#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

// One member's log loses its end, with a write that only one other member has.
namespace quorumd::testing::lost_end_test {
namespace {

const std::string acknowledged = "the acknowledged value";

enum class end_fault : std::uint8_t { flipped_header, short_file, erased };

/// Damages the batch with the acknowledged value, and removes all later ones.
void damage_last_write(cluster& c, std::size_t i, end_fault fault) {
  for (const auto& e : std::filesystem::directory_iterator(c.data(i) + "/wal")) {
    std::string bytes = read_file(e.path());
    const std::size_t value = bytes.find(acknowledged);
    if (value == std::string::npos) continue;
    const std::size_t batch = bytes.rfind("QBAT", value);
    const std::size_t size = bytes.size();
    bytes.resize(fault == end_fault::flipped_header ? batch + 4096 : fault == end_fault::short_file ? value : batch);
    if (fault == end_fault::flipped_header) bytes[batch + 8] ^= 1;
    if (fault != end_fault::short_file) bytes.resize(size);
    std::ofstream(e.path(), std::ios::binary | std::ios::trunc) << bytes;
    return;
  }
  FAIL("the value is not in the log of " << c.node_name(i));
}

/// n1 and n2 acknowledge a write while n3 is away.
struct two_copies {
  explicit two_copies(const std::string& name, std::vector<std::string> set = {})
      : c(name, {.nodes = 3, .set = with_small_segments(std::move(set))}) {
    c.start_all();
    c.wait_all_healthy();
    done(c.anywhere({"put", "owner", "old"}));
    c.check_all_hold({{"owner", "old"}});
    REQUIRE(c.stop(2) == 0);
    c.wait_leader();
  }
  static std::vector<std::string> with_small_segments(std::vector<std::string> set) {
    set.insert(set.end(), {"storage.segment_bytes=4MiB", "storage.reserve_bytes=8MiB"});
    return set;
  }
  void put(const std::string& value) {
    done(c.run({"--socket", c.socket(0), "--keyspace", keyspace, "put", "owner", value}));
  }
  void write() {
    put(acknowledged);
    for (const std::size_t i : {0U, 1U}) REQUIRE(read_at(i) == acknowledged + "\n");
  }
  std::string read_at(std::size_t i, const std::string& timeout = "10s") {
    return c
        .run({"--socket", c.socket(i), "--keyspace", keyspace, "--timeout", timeout, "get", "owner",
              "--print-value-only"})
        .output;
  }
  bool status_says(std::size_t i, const std::string& text) {
    const auto says = [&] {
      const command_result r = c.run({"--socket", c.socket(i), "status"});
      return (r.output + r.errors).contains(text);
    };
    return eventually(says, seconds(20));
  }

  cluster c;
  std::string keyspace = "default";
};

} // namespace

TEST_CASE("a member that has lost the end of its log elects no leader without those writes") {
  two_copies t("lost_end");
  cluster& c = t.c;
  t.write();
  SUBCASE("a flipped bit after a stop") {
    REQUIRE(c.stop(1) == 0);
    damage_last_write(c, 1, end_fault::flipped_header);
  }
  SUBCASE("a short file after a kill") {
    c.kill(1);
    damage_last_write(c, 1, end_fault::short_file);
  }
  REQUIRE(c.stop(0) == 0);
  CHECK(c.run({"inspect", "wal", c.data(1)}).code == 71);

  for (int start = 0; start < 2; ++start) {
    if (start != 0) REQUIRE(c.stop(1) == 0);
    c.start(1);
    if (start == 0) c.start(2);
    REQUIRE(t.status_says(2, "n2 has lost the end of its log"));
  }
  CHECK(t.read_at(1, "3s").empty());
  CHECK(c.at(1, {"get", "owner", "--stale", "--timeout", "500ms"}).code != 0);

  c.start(0);
  c.check_all_hold({{"owner", acknowledged}});
  CHECK(c.logged_within(1, "has all writes again", seconds(20)));
  CHECK(t.status_says(0, "healthy: the cluster survives"));
}

TEST_CASE("a member that knows what it has lost elects the member that has it") {
  two_copies t("lost_end_known");
  t.write();
  for (const std::size_t i : {1U, 0U}) REQUIRE(t.c.stop(i) == 0);
  damage_last_write(t.c, 1, end_fault::erased);
  for (const std::size_t i : {1U, 0U}) t.c.start(i);
  t.c.wait_healthy(1);
  CHECK(t.read_at(1) == acknowledged + "\n");
}

TEST_CASE("status names the way out if the undamaged voters are no majority") {
  cluster c("lost_end_two", {.nodes = 2, .set = two_copies::with_small_segments({})});
  c.start_all();
  c.wait_all_healthy();
  done(c.at(0, {"put", "owner", acknowledged}));
  c.kill(1);
  damage_last_write(c, 1, end_fault::short_file);
  c.start(1);
  const auto advises = [&] { return c.at(0, {"status"}).errors.contains("recover from the one"); };
  CHECK(eventually(advises, seconds(20)));
}

TEST_CASE("the only member does not start with a damaged end, until an operator accepts the loss") {
  cluster c("lost_end_alone", {.nodes = 1, .set = two_copies::with_small_segments({})});
  c.start(0);
  c.wait_healthy(0);
  done(c.at(0, {"put", "owner", "old"}));
  done(c.at(0, {"put", "owner", acknowledged}));
  REQUIRE(c.stop(0) == 0);
  damage_last_write(c, 0, end_fault::short_file);
  c.start(0);
  REQUIRE(c.node(0).wait(seconds(20)) == 71);
  CHECK(c.logged(0, "quorumd recover"));

  const command_result r = done(c.run({"recover", "--config", c.config(0), "--force-new-cluster"}));
  CHECK(r.errors.contains("has lost its end"));
  c.start(0);
  c.wait_healthy(0);
  CHECK(c.at(0, {"get", "owner", "--print-value-only"}).output == "old\n");
  CHECK_FALSE(c.status(0).value().lacks_entries);
}

// An older copy of a whole data directory shows no damage, so n2 and n3 go on without the write.
TEST_CASE("a member with committed writes that the leader lacks keeps them and raises an alarm") {
  bool by_snapshot = false;
  std::string keyspace = "default";
  SUBCASE("the leader sends entries") {}
  SUBCASE("the leader sends a snapshot") {
    by_snapshot = true;
  }
  SUBCASE("the leader sends a snapshot, and a tenant has lost the write") {
    by_snapshot = true;
    keyspace = "tenant";
  }
  two_copies t("diverged", {"storage.snapshot_every_entries=1000", "storage.trailing_entries=0", "keyspaces.groups=1"});
  cluster& c = t.c;
  if (keyspace != t.keyspace) {
    done(c.run({"--socket", c.socket(0), "keyspace", "create", t.keyspace = keyspace}));
    t.put("old");
  }
  REQUIRE(c.stop(1) == 0);
  std::filesystem::copy(c.data(1), c.data(1) + ".old", std::filesystem::copy_options::recursive);
  c.start(1);
  c.wait_healthy(1);
  t.write();
  const term written_in = c.status(0).value().term;
  for (const std::size_t i : {1U, 0U}) REQUIRE(c.stop(i) == 0);
  std::filesystem::remove_all(c.data(1));
  std::filesystem::rename(c.data(1) + ".old", c.data(1));
  for (const std::size_t i : {1U, 2U}) c.start(i);
  std::size_t leader = c.wait_leader();
  // The stop of n1 may have begun another term. With the highest one, n1 would lead.
  for (int n = 0; c.status(leader).value().term <= written_in + 2; leader = c.wait_leader()) {
    REQUIRE(++n < 20);
    (void)c.run({"--socket", c.socket(leader), "leader", "transfer", c.node_name(3 - leader)});
  }
  REQUIRE(t.read_at(leader) == "old\n");
  for (int n = 0; by_snapshot && n < 20 && !c.logged(leader, "snapshot taken"); ++n)
    done(c.at(leader, {"bench", "put", "--total", "1500", "--clients", "16"}));

  for (int start = 0; start < 2; ++start) {
    c.start(0);
    REQUIRE(t.status_says(leader, "Only n1 may have writes that the cluster has lost"));
    CHECK(c.run({"--socket", c.socket(leader), "alarm", "list"}).output.contains("quorumd recover"));
    CHECK(t.read_at(0, "1s").empty());
    done(c.at(leader, {"put", "later", "value"}));
    REQUIRE(c.stop(0) == 0);
  }
  CHECK(c.logged(leader, "sending n1 the snapshot") + c.logged(3 - leader, "sending n1 the snapshot") == by_snapshot);

  for (const std::size_t i : {1U, 2U}) REQUIRE(c.stop(i) == 0);
  done(c.run({"recover", "--config", c.config(0), "--force-new-cluster"}));
  c.start(0);
  c.wait_healthy(0);
  CHECK(t.read_at(0) == acknowledged + "\n");
}

} // namespace quorumd::testing::lost_end_test
