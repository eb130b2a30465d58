#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

namespace override_test {

using namespace quorumd::config;
using namespace std::chrono_literals;

// The command line overrides the file for each key.
TEST_CASE("overrides replace the file's values, and the last one counts") {
  const std::vector<std::string> set{"raft.heartbeat=20ms",        "raft.heartbeat=100ms",
                                     "admin.users=ann,bob",        "cluster.members.n2=n2.example:1",
                                     "cluster.members.n3=[::1]:9", "node.data_dir=/a=b"};
  const auto read = parse(sample + "raft: {heartbeat: 10ms}\n", "f.yaml", set);
  REQUIRE(read.has_value());
  CHECK(read->raft.heartbeat == 100ms);
  CHECK(read->admin.users == lines{"ann", "bob"});
  CHECK(read->node.data_dir == "/a=b");
  REQUIRE(read->cluster.members.size() == 3);
  CHECK(read->cluster.members[1].peer == address{"n2.example", 1});
  CHECK(read->cluster.members[2].peer == address{"::1", 9});
}

// An override can supply a key that the file lacks, and can empty a list.
TEST_CASE("overrides can give required keys and empty lists") {
  CHECK(complaints(sample_with("  name: demo\n", ""), {"cluster.name=demo"}).empty());
  const std::vector<std::string> set{"admin.users="};
  const auto read = parse(sample + "admin: {users: [ann]}\n", "f.yaml", set);
  REQUIRE(read.has_value());
  CHECK(read->admin.users.empty());
}

// The same checks apply, and errors name the option.
TEST_CASE("an error in an override names the option") {
  CHECK(complaints(sample, {"raft.tick=1"}) ==
        lines{"--set raft.tick: expected a duration from 1ms to 1s, such as 10ms, got `1`: the unit (ms, s, m, h "
              "or d) is missing"});
  CHECK(complaints(sample, {"raft.tack=1ms"}) ==
        lines{"--set raft.tack: expected a known key, got `raft.tack`: the nearest known key is `raft.tick`"});
  CHECK(complaints(sample, {"raft"}) == lines{"--set: expected KEY=VALUE, such as raft.heartbeat=100ms, got `raft`"});
  CHECK(complaints(sample, {"=3"}) == lines{"--set: expected KEY=VALUE, such as raft.heartbeat=100ms, got `=3`"});
  CHECK(complaints(sample, {"cluster.members=n1"}) ==
        lines{"--set cluster.members: expected cluster.members.NAME=HOST:PORT, got `cluster.members=n1`"});
  CHECK(complaints(sample, {"cluster.members.n2=here"})[0].starts_with(
      "--set cluster.members.n2: expected HOST:PORT, such as "));
  CHECK(complaints(sample, {"admin.users=ann,,bob"}) ==
        lines{"--set admin.users: expected a user's or group's name or number, got ``"});
}

// If values of the option and the file are inconsistent, the error names the option. Errors of the file come first.
TEST_CASE("a contradiction blames the override") {
  CHECK(complaints(sample + "raft:\n  election_timeout: 300ms\n  tack: 1\n", {"raft.heartbeat=200ms"}) ==
        lines{"f.yaml:15:3: expected a known key, got `raft.tack`: the nearest known key is `raft.tick`",
              "--set raft.heartbeat: raft.election_timeout: expected more than twice raft.heartbeat, which is 200ms, "
              "got 300ms"});
}

// `serve --data-dir D` needs no file.
TEST_CASE("a single node needs only a directory") {
  const auto read = single_node("/tmp/d");
  REQUIRE(read.has_value());
  CHECK(read->node.name == "default");
  CHECK(read->cluster.name == "default");
  CHECK(read->cluster.members == std::vector<member>{{"default", {"127.0.0.1", 2380}}});
  CHECK(read->listen.peer == address{"127.0.0.1", 2380});
  CHECK(read->listen.client == address{"127.0.0.1", 2379});
  CHECK(read->advertise.client == address{"127.0.0.1", 2379});
  CHECK(read->listen.admin == "/tmp/d/admin.sock");
  CHECK(read->raft == raft_settings{});
}

// Overrides also change the settings that depend on them.
TEST_CASE("a single node takes overrides") {
  const std::vector<std::string> set{"node.name=a", "listen.peer=0.0.0.0:9", "listen.client=0.0.0.0:10"};
  const auto read = single_node("d", set);
  REQUIRE(read.has_value());
  CHECK(read->cluster.members == std::vector<member>{{"a", {"127.0.0.1", 9}}});
  CHECK(read->advertise.peer == address{"127.0.0.1", 9});

  const std::vector<std::string> members{"node.name=a", "cluster.members.a=127.0.0.1:2380",
                                         "cluster.members.b=127.0.0.1:3380"};
  const auto two = single_node("d", members);
  REQUIRE(two.has_value());
  CHECK(two->cluster.members.size() == 2);
}

// The directory is checked like a value in a file, and so is the path of its socket.
TEST_CASE("an error in a single node's directory names the option") {
  const auto empty = single_node("");
  REQUIRE(empty.has_error());
  CHECK(empty.error().text() == "--data-dir: node.data_dir: expected a path of at most 4000 bytes, got ``\n");
  CHECK(single_node("/" + std::string(3999, 'd')).has_value()); // its admin socket fits too
}

} // namespace override_test
