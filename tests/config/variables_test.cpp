#include "config/keys.hpp"
#include "config/variables.hpp"
#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

#include <set>

namespace variables_test {

using namespace quorumd::config;
using namespace std::chrono_literals;

namespace {

std::vector<std::string> mistakes_of(const std::vector<std::string>& env, const std::vector<std::string>& set = {}) {
  const auto read = parse(sample, "f.yaml", set, env);
  std::vector<std::string> out;
  if (read.has_error())
    for (const mistake& m : read.error().list()) out.push_back(m.text());
  return out;
}

} // namespace

// The environment overrides the file, and the command line overrides both.
TEST_CASE("variables replace the file's values") {
  const std::vector<std::string> env{"QUORUMD_LISTEN_CLIENT=0.0.0.0:1", "QUORUMD_RAFT_HEARTBEAT=20ms",
                                     "QUORUMD_LOG_LEVEL=debug",         "QUORUMD_ADMIN_USERS=ann,bob",
                                     "QUORUMD_ADVERTISE_CLIENT=n1:1",   "QUORUMD_NODE_DATA_DIR="};
  const std::vector<std::string> set{"log.level=warn"};
  const auto read = parse(sample, "f.yaml", set, env);
  REQUIRE(read.has_value());
  CHECK(read->listen.client == address{"0.0.0.0", 1});
  CHECK(read->raft.heartbeat == 20ms);
  CHECK(read->log.level == log_level::warn);
  CHECK(read->admin.users == lines{"ann", "bob"});
  CHECK(read->node.data_dir == "/var/lib/quorumd"); // an empty variable counts as not set
}

// A list of members replaces the file's. Errors name the variable.
TEST_CASE("a variable can define the members") {
  const std::vector<std::string> env{"QUORUMD_CLUSTER_MEMBERS=n1=127.0.0.1:12380,n3=[::1]:9"};
  const auto read = parse(sample, "f.yaml", {}, env);
  REQUIRE(read.has_value());
  REQUIRE(read->cluster.members.size() == 2);
  CHECK(read->cluster.members[1].name == "n3");
  CHECK(read->cluster.members[1].peer == address{"::1", 9});
  const std::vector<std::string> witness{
      "QUORUMD_CLUSTER_MEMBERS=n1=127.0.0.1:12380,n2=127.0.0.1:22380,n3=h:1 witness"};
  const auto three = parse(sample, "f.yaml", {}, witness);
  REQUIRE(three.has_value());
  CHECK(three->cluster.members[2] == member{"n3", {"h", 1}, true});
  CHECK(
      mistakes_of({"QUORUMD_CLUSTER_MEMBERS=n1"}) ==
      lines{
          "QUORUMD_CLUSTER_MEMBERS: cluster.members: expected NAME=HOST:PORT, several with commas between, got `n1`"});
  CHECK(mistakes_of({"QUORUMD_CLUSTER_MEMBERS=n1=here"})[0].starts_with(
      "QUORUMD_CLUSTER_MEMBERS: cluster.members.n1: expected HOST:PORT"));
  CHECK(mistakes_of({"QUORUMD_CLUSTER_MEMBERS=n9=h:1"})[0].contains("expected one of cluster.members (n9), got `n1`"));
}

// A variable of this form without a matching key is an error. Other variables are ignored.
TEST_CASE("variables without a matching key are errors") {
  CHECK(mistakes_of({"QUORUMD_LISTEN_CLEINT=h:1"}) ==
        lines{"QUORUMD_LISTEN_CLEINT: expected the variable of a known key: the nearest is QUORUMD_LISTEN_CLIENT"});
  CHECK(mistakes_of({"QUORUMD_LOGS_LEVEL=info"}) ==
        lines{"QUORUMD_LOGS_LEVEL: expected the variable of a known key: the nearest is QUORUMD_LOG_LEVEL"});
  CHECK(mistakes_of({"QUORUMD_RAFT_TICK=1"}) == lines{"QUORUMD_RAFT_TICK: raft.tick: expected a duration from 1ms to "
                                                      "1s, such as 10ms, got `1`: the unit (ms, s, m, h "
                                                      "or d) is missing"});
  CHECK(mistakes_of({"QUORUMD_ENDPOINT=a:1", "QUORUMD_ENDPOINTS=a:1", "QUORUMD_SERVICE_HOST=10.0.0.1",
                     "QUORUMD_PORT_2379_TCP=tcp://10.0.0.1:2379", "QUORUMD_PORT=1", "HOME=/root"})
            .empty());
  // The command line replaces the value, so the variable's error no longer matters.
  CHECK(mistakes_of({"QUORUMD_CLUSTER_MEMBERS=n1=127.0.0.1:12380"}, {"cluster.members.n2=127.0.0.1:1"}).empty());
}

// `docker run --env-file` keeps quotes, and a file from Windows has a CR at the end of each line.
TEST_CASE("quotes and line ends around a variable's value do not belong to it") {
  const std::vector<std::string> env{"QUORUMD_LISTEN_CLIENT=\"h:1\"\r", "QUORUMD_LOG_LEVEL= 'debug' ",
                                     "QUORUMD_NODE_NAME=\r"};
  const auto read = parse(sample, "f.yaml", {}, env);
  REQUIRE(read.has_value());
  CHECK(read->listen.client == address{"h", 1});
  CHECK(read->log.level == log_level::debug);
  CHECK(read->node.name == "n1");
}

// The name of each variable leads back to its key.
TEST_CASE("each key has a variable") {
  std::set<std::string> names;
  for (const key_description& k : describe_keys()) {
    const std::string name = variable_of(k.path);
    CHECK(names.insert(name).second);
    REQUIRE(key_of_variable(name) != nullptr);
    CHECK(key_of_variable(name)->path == k.path);
    CHECK(names_a_key(name));
  }
  CHECK(key_of_variable("QUORUMD_listen_client") == nullptr);
  const char* const all[] = {"PATH=/bin", "QUORUMD_LOG_LEVEL=info", "QUORUM=1", nullptr};
  CHECK(quorumd_variables(all) == lines{"QUORUMD_LOG_LEVEL=info"});
}

TEST_CASE("each value has an origin") {
  const std::vector<std::string> env{"QUORUMD_LISTEN_CLIENT=h:1", "QUORUMD_LOG_LEVEL=debug"};
  const std::vector<std::string> set{"log.level=warn"};
  const auto read = explain_text(sample, "f.yaml", set, env);
  REQUIRE(read.has_value());
  const auto of = [&](std::string_view path) {
    for (const auto& v : *read)
      if (v.path == path) return v.value + " from " + v.from;
    return std::string();
  };
  CHECK(read->size() == describe_keys().size());
  CHECK(of("listen.client") == "h:1 from QUORUMD_LISTEN_CLIENT");
  CHECK(of("log.level") == "warn from --set");
  CHECK(of("node.name") == "n1 from f.yaml:2:9");
  CHECK(of("raft.tick") == "10ms from default");
}

// `serve --data-dir D` uses variables too. The directory on the command line has priority.
TEST_CASE("variables for a single node") {
  const std::vector<std::string> env{"QUORUMD_NODE_DATA_DIR=/elsewhere", "QUORUMD_LISTEN_CLIENT=127.0.0.1:5"};
  const auto read = single_node("/tmp/d", {}, env);
  REQUIRE(read.has_value());
  CHECK(read->node.data_dir == "/tmp/d");
  CHECK(read->listen.client.port == 5);
  CHECK(read->listen.admin == "/tmp/d/admin.sock");
}

} // namespace variables_test
