#include "config/keys.hpp"
#include "coro/text_file.hpp"
#include "tests/config/documents.hpp"
#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

#include <yaml-cpp/yaml.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

namespace documents_test {

using namespace quorumd::config;

namespace {

const std::string root = QUORUMD_SOURCE_DIR;

std::string read_file(const std::string& path) {
  std::ifstream in(path);
  REQUIRE_MESSAGE(in.good(), path);
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

/// With QUORUMD_REGENERATE set, writes the documents first. The comparison then always succeeds.
bool regenerate() {
  return std::getenv("QUORUMD_REGENERATE") != nullptr;
}

void expect_table(const std::string& path, const std::string& name, const std::string& generated) {
  const std::string begin = "<!-- " + name + " -->\n", end = "<!-- end of " + name + " -->\n";
  std::string text = read_file(path);
  const std::size_t from = text.find(begin);
  REQUIRE(from != std::string::npos);
  const std::size_t table = from + begin.size();
  const std::size_t to = text.find(end, table);
  REQUIRE(to != std::string::npos);
  if (regenerate()) {
    text.replace(table, to - table, generated);
    std::ofstream(path) << text;
  }
  CHECK(text.substr(table, text.find(end, table) - table) == generated);
}

} // namespace

// After a change of the table, regenerate the example with QUORUMD_REGENERATE=1.
TEST_CASE("the example file matches the table of keys") {
  const std::string path = root + "/config/quorumd.example.yaml";
  if (regenerate()) std::ofstream(path) << example_yaml();
  CHECK(read_file(path) == example_yaml());
}

// A user who starts from the example and edits nothing gets the defaults.
TEST_CASE("the example file parses to the defaults") {
  CHECK(example_yaml().contains("\n  # snapshot_format: packed\n"));
  const auto read = load(root + "/config/quorumd.example.yaml");
  if (read.has_error()) FAIL(read.error().text());
  settings expected;
  expected.node = {"n1", "/var/lib/quorumd"};
  expected.cluster = {"demo", {{"n1", {"127.0.0.1", 2380}}}};
  expected.listen = {{"127.0.0.1", 2380}, {"127.0.0.1", 2379}, "/run/quorumd/admin.sock", {}};
  expected.advertise = {{"127.0.0.1", 2380}, {"127.0.0.1", 2379}};
  CHECK(*read == expected);
  CHECK(parse(example_yaml(), "q.yaml", {}, {}, 128 * mib).value().storage.quota_bytes == 42 * mib);
  CHECK(parse(example_yaml(), "q.yaml", {}, {}, 3 * gib).value().storage.quota_bytes == 2 * gib);
}

// Each key is in the example under its section, and accepts its own default.
TEST_CASE("every key has a description, is in the example, and accepts its default") {
  const std::string example = example_yaml();
  CHECK(describe_keys().size() >= 30);
  for (const key_description& key : describe_keys()) {
    CAPTURE(key.path);
    CHECK(key.meaning.size() > 10);
    const std::size_t dot = key.path.find('.');
    const std::size_t section = example.find("\n" + key.path.substr(0, dot) + ":\n");
    REQUIRE(section != std::string::npos);
    const std::string block = example.substr(section + 1, example.find("\n\n", section) - section);
    CHECK(block.contains(" " + key.path.substr(dot + 1) + ":"));
    if (key.required) continue;
    if (key.type == "address" || key.type == "path" || key.type == "mode") continue; // its default is a description
    CHECK_FALSE(key.default_text.empty());
    std::string value = key.default_text;
    if (key.type == "list") value = value.starts_with('[') ? value.substr(1, value.size() - 2) : "";
    const std::string& file = key.path.starts_with("hotstuff.") ? chartered : sample;
    CHECK(complaints(file, {key.path + "=" + value}).empty());
  }
}

TEST_CASE("the manual contains the tables of keys and of etcd's flags") {
  expect_table(root + "/docs/reference/configuration.md", "keys", keys_markdown());
  expect_table(root + "/docs/reference/etcd-flags.md", "flags", etcd_flags_markdown());
}

// The configurations in docker-compose.yml, whose variables override the image's file, are valid and have the same
// members.
TEST_CASE("the package's file lets a node join by variables or by the command line") {
  const std::vector<std::string> variables{"QUORUMD_NODE_NAME=n4", "QUORUMD_CLUSTER_JOIN=10.0.0.1:2379"};
  const std::vector<std::string> words{"node.name=n4", "cluster.join=10.0.0.1:2379"};
  for (const auto& read : {parse(example_yaml(), "q.yaml", {}, variables), parse(example_yaml(), "q.yaml", words)}) {
    if (read.has_error()) FAIL(read.error().text());
    CHECK(read->cluster.members.empty());
    CHECK(read->cluster.name.empty());
  }
}

TEST_CASE("the example is read alike as Ansible writes it, and with other line ends") {
  const auto changed = [](std::string_view from, std::string_view to) {
    std::string text = example_yaml();
    for (const std::string_view line : {"# pprof: false", "# clients: off"}) text.erase(text.find(line), 2);
    REQUIRE(text.contains(from));
    for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
      text.replace(at, from.size(), to);
    const auto read = parse(quorumd::coro::decode_text(text).value(), "q.yaml");
    if (read.has_error()) FAIL(read.error().text());
    return *read;
  };
  const settings usual = changed("\n", "\n");
  for (const char* end : {"\r", "\r\n"}) CHECK(changed("\n", end) == usual);
  for (const char* no : {": False\n", ": FALSE\n", ": no\n", ": Off\n"}) {
    CHECK(changed(": false\n", no) == usual);
    CHECK(changed(": off\n", no) == usual);
  }
  for (const char* yes : {"pprof: True", "pprof: yes"}) CHECK(changed("pprof: false", yes).http.pprof);
  CHECK(parse(std::string(100'000, '['), "q.yaml").error().text().contains("nested too deeply"));
}

TEST_CASE("the compose file's members are valid and consistent") {
  std::string image_file = example_yaml();
  const std::string loopback = "client: 127.0.0.1:2379";
  image_file.replace(image_file.find(loopback), loopback.size(), "client: 0.0.0.0:2379"); // like the Dockerfile
  const auto alone = parse(image_file, "quorumd.yaml");
  REQUIRE(alone.has_value());
  CHECK(alone->listen.client == address{"0.0.0.0", 2379});

  const YAML::Node compose = YAML::LoadFile(root + "/docker-compose.yml");
  std::vector<settings> members;
  for (const std::string name : {"n1", "n2", "n3"}) {
    const YAML::Node service = compose["services"][name];
    CHECK(service["build"].IsDefined() == (name == "n1"));
    std::vector<std::string> env;
    const YAML::Node own = service["environment"];
    for (const YAML::Node& from : {own["<<"], own})
      for (const auto& v : from)
        if (v.second.IsScalar()) env.push_back(v.first.as<std::string>() + "=" + v.second.as<std::string>());
    const auto read = parse(image_file, "quorumd.yaml", {}, env);
    if (read.has_error()) FAIL(read.error().text());
    CHECK(read->node.name == name);
    CHECK(service["ports"][0].as<std::string>() == read->advertise.client.text() + ":2379");
    env.emplace_back("QUORUMD_CLUSTER_JOIN=n9:2379"); // after the loss of its volume
    const auto joining = parse(image_file, "quorumd.yaml", {}, env);
    if (joining.has_error()) FAIL(joining.error().text());
    CHECK(joining->cluster.members.empty());
    CHECK(joining->cluster.name == "compose");
    CHECK(joining->advertise.peer == address{name, 2380});
    CHECK(read->listen.peer.wildcard());
    members.push_back(*read);
    CHECK(read->cluster == members.front().cluster);
  }
  CHECK(members.front().cluster.members.size() == 3);
}

} // namespace documents_test
