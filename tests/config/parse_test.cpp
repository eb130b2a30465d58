#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <unistd.h>

namespace parse_test {

using namespace quorumd::config;
using namespace std::chrono_literals;

// All other values are the defaults.
TEST_CASE("the shortest complete file is accepted") {
  const auto read = parse(sample, "f.yaml");
  REQUIRE(read.has_value());
  CHECK(read->node.name == "n1");
  CHECK(read->node.data_dir == "/var/lib/quorumd");
  REQUIRE(read->cluster.members.size() == 2);
  CHECK(read->cluster.members[1] == member{"n2", {"127.0.0.1", 22380}});
  CHECK(read->listen.admin == "build/run/n1/admin.sock");
  CHECK(read->advertise.peer == address{"127.0.0.1", 12380});
  CHECK(read->advertise.client == address{"127.0.0.1", 12379});
  CHECK(read->raft == raft_settings{});
  CHECK(read->storage == storage_settings{});
  CHECK(read->limits == limits_settings{});
}

TEST_CASE("timing is measured, unless the operator chose the timers") {
  const auto timing_with = [](const std::string& raft) {
    return parse(sample + "raft: " + raft, "f.yaml")->raft.timing;
  };
  CHECK(timing_with("{election_timeout: 300ms, heartbeat: 50ms}") == timing_use::measured);
  CHECK(timing_with("{election_timeout: 1s}") == timing_use::advise);
  CHECK(timing_with("{heartbeat: 20ms}") == timing_use::advise);
  CHECK(timing_with("{election_timeout: 1s, timing: measured}") == timing_use::measured);
  CHECK(timing_with("{timing: fixed}") == timing_use::fixed);
  CHECK(parse(sample + "raft: {patience_min: 2s, patience_max: 1s}", "f.yaml").has_error());
}

// Each value arrives in its field.
TEST_CASE("every type of value is read") {
  const std::string text = sample + "raft: {tick: 20ms, heartbeat: 100ms, election_timeout: 2s, disk_stall: 1m}\n"
                                    "storage:\n  segment_bytes: 2MiB\n  trailing_entries: 0\n"
                                    "admin:\n  users: [ann, \"1000\"]\n  groups:\n  - ops\n"
                                    "log: {level: debug}\nlimits:\n  request_bytes_max: 524288B\n";
  const auto read = parse(text, "f.yaml");
  REQUIRE(read.has_value());
  CHECK(read->raft.tick == 20ms);
  CHECK(read->raft.election_timeout == 2s);
  CHECK(read->raft.disk_stall == 1min);
  CHECK(read->storage.segment_bytes == 2 * mib);
  CHECK(read->storage.trailing_entries == 0);
  CHECK(read->admin.users == lines{"ann", "1000"});
  CHECK(read->admin.groups == lines{"ops"});
  CHECK(read->log.level == log_level::debug);
  CHECK(read->limits.request_bytes_max == 512 * kib);
}

// A section whose keys are all commented out has no effect.
TEST_CASE("an empty section keeps its defaults") {
  CHECK(complaints(sample + "raft:\nlog:\n").empty());
}

// Suggestions work for a typing error, a wrong section and a missing section.
TEST_CASE("the error for an unknown key names the most similar known key") {
  CHECK(complaints(sample + "raft:\n  heartbeet: 50ms\n") ==
        lines{"f.yaml:14:3: expected a known key, got `raft.heartbeet`: the nearest known key is `raft.heartbeat`"});
  CHECK(complaints(sample + "storage:\n  append_bytes_max: 1MiB\n") ==
        lines{"f.yaml:14:3: expected a known key, got `storage.append_bytes_max`: the nearest known key is "
              "`raft.append_bytes_max`"});
  CHECK(complaints(sample + "heartbeat: 50ms\n") ==
        lines{"f.yaml:13:1: expected a known section, got `heartbeat`: the nearest known key is `raft.heartbeat`"});
  CHECK(complaints(sample + "storge:\n  segment_bytes: 64MiB\n") ==
        lines{"f.yaml:13:1: expected a known section, got `storge`: the nearest known section is `storage`"});
  CHECK(complaints(sample + "raft.tick: 10ms\n") ==
        lines{"f.yaml:13:1: `raft.tick`: expected the key `tick` in the section `raft`"});
}

// The error has the position of the value.
TEST_CASE("the error for a wrong type names the expected one") {
  const std::string duration = "expected a duration from 1ms to 10s, such as 50ms, got ";
  CHECK(complaints(sample + "raft:\n  heartbeat: fast\n") ==
        lines{"f.yaml:14:14: raft.heartbeat: " + duration + "`fast`"});
  CHECK(complaints(sample + "raft:\n  heartbeat: [50ms]\n") ==
        lines{"f.yaml:14:14: raft.heartbeat: " + duration + "a list"});
  CHECK(complaints(sample + "raft:\n  heartbeat: {a: b}\n") ==
        lines{"f.yaml:14:14: raft.heartbeat: " + duration + "a mapping"});
  CHECK(complaints(sample + "raft: 7\n") ==
        lines{"f.yaml:13:7: raft: expected a mapping of keys, such as `tick`, got `7`"});
  CHECK(complaints(sample + "admin:\n  users: ann\n") ==
        lines{"f.yaml:14:10: admin.users: expected a list of names, such as [ann, bob], got `ann`"});
  CHECK(complaints(sample + "admin:\n  users: [ann, [bob]]\n") ==
        lines{"f.yaml:14:16: admin.users: expected a user's or group's name or number, got a list"});
  CHECK(complaints(sample + "http: {cors_origins: ['https://a:1'], host_whitelist: ['::1', b]}\n").empty());
  CHECK(complaints(sample + "http: {host_whitelist: b}\n") ==
        lines{"f.yaml:13:24: http.host_whitelist: expected a list of names, such as [db.example], got `b`"});
  CHECK(complaints(sample + "http: {pprof: true}\n").empty());
  CHECK(complaints(sample + "http: {pprof: 1}\n") ==
        lines{"f.yaml:13:15: http.pprof: expected one of false, true, got `1`"});
  CHECK(complaints(sample + "runtime: {loops: two}\n") ==
        lines{"f.yaml:13:18: runtime.loops: expected a whole number from 0 to 64, got `two`"});
  CHECK(complaints(sample + "log:\n  level: loud\n") ==
        lines{"f.yaml:14:10: log.level: expected one of trace, debug, info, warn, error, got `loud`"});
  CHECK(complaints("- a\n- b\n") == lines{"f.yaml:1:1: expected a mapping of sections, such as `node:`, got a list"});
}

// YAML's position for an empty value is after it, so the error shows the key's position.
TEST_CASE("the error for a missing value has the position of the key") {
  CHECK(complaints(sample + "raft:\n  heartbeat:\n  tick: 10ms\n") ==
        lines{"f.yaml:14:3: raft.heartbeat: expected a duration from 1ms to 10s, such as 50ms, got nothing"});
  CHECK(complaints(sample_with("name: n1", "name: ~")) ==
        lines{"f.yaml:2:3: node.name: expected a name of at most 64 letters, digits, `.`, `_` and `-`, a letter or "
              "digit first, got nothing"});
}

// Duplicates are found in a section, between sections, and among the members.
TEST_CASE("the error for a duplicate names the line of the first one") {
  CHECK(complaints(sample + "raft:\n  tick: 10ms\n  tick: 10ms\n") ==
        lines{"f.yaml:15:3: expected each key once, but `tick` is already in line 14"});
  CHECK(complaints(sample + "node:\n  name: n2\n") ==
        lines{"f.yaml:13:1: expected each key once, but `node` is already in line 1"});
  CHECK(complaints(sample_with("n2: 127.0.0.1:22380", "n1: 127.0.0.1:22380")) ==
        lines{"f.yaml:8:5: expected each key once, but `n1` is already in line 7"});
}

// These features hide the origin of a value. There is no second error about the value itself.
TEST_CASE("aliases, tags, merges and further documents are refused") {
  CHECK(complaints(sample_with("peer: 127.0.0.1:12380", "peer: &p 127.0.0.1:12380") + "advertise:\n  peer: *p\n") ==
        lines{"f.yaml:14:9: expected a value, got an alias: write the value out"});
  CHECK(complaints("x: &x {a: b}\n" + sample_with("node:\n", "node: *x\nnodes:\n")).size() == 3);
  CHECK(complaints(sample + "raft: {tick: !!str 10ms}\n") ==
        lines{"f.yaml:13:14: expected a value without a tag, got the tag `tag:yaml.org,2002:str`"});
  CHECK(complaints(sample + "---\nraft: {}\n") ==
        lines{"f.yaml:13:1: expected the file to end, got a second document"});
  CHECK(complaints(sample + "? [a, b]\n: c\n") == lines{"f.yaml:13:3: expected a key, got a list"});
}

// The error has the position where the parser stopped.
TEST_CASE("the error for a text that is not YAML has a position") {
  const auto found = complaints(sample + "raft: {tick: 10ms\nlog: x\n");
  REQUIRE(found.size() == 1);
  CHECK(found[0].starts_with("f.yaml:14:"));
  CHECK(found[0].contains("expected YAML: "));
}

// The reason names the wrong part of the address.
TEST_CASE("the error for an invalid address has a reason") {
  const auto reason = [](const std::string& text) {
    const auto found = complaints(sample_with("client: 127.0.0.1:12379", "client: \"" + text + "\""));
    REQUIRE(found.size() == 1);
    CHECK(found[0].starts_with("f.yaml:11:11: listen.client: expected HOST:PORT, such as "));
    return found[0].substr(found[0].rfind(": ") + 2);
  };
  CHECK(reason("127.0.0.1") == "the port is missing");
  CHECK(reason("[::1]") == "the port is missing");
  CHECK(reason("[::1:2379") == "the closing bracket is missing");
  CHECK(reason("[::g]:2379") == "the text in brackets is neither an address nor a host name");
  CHECK(reason("::1:2379") == "an IPv6 address goes in brackets");
  CHECK(reason(":2379") == "the host is missing (0.0.0.0 is every interface)");
  CHECK(reason("127.0.0.256:2379") == "that is not an IPv4 address");
  CHECK(reason("-a:2379") == "that is not a host name");
  CHECK(reason("a b:2379") == "that is not a host name");
  for (const char* port : {"65536", "", "http", "-1", "99999999999999999999"})
    CHECK(reason(std::string("h:") + port) == "a port is a number from 1 to 65535");
}

// Users can fix all errors after one run.
TEST_CASE("all errors are reported together, in the order of the file") {
  const auto found = complaints("node:\n  data_dir:\ncluster:\n  name: \"a b\"\n  members:\n    n1: here\n"
                                "raft:\n  tick: 1\n  tack: 2\n");
  REQUIRE(found.size() == 9);
  CHECK(found[0].starts_with("f.yaml:1:1: node.name: expected a name "));
  CHECK(found[0].ends_with(", got nothing: it is required"));
  CHECK(found[1].starts_with("f.yaml:1:1: listen.peer: expected HOST:PORT, such as 127.0.0.1:2379, got nothing"));
  CHECK(found[2].starts_with("f.yaml:1:1: listen.client: "));
  CHECK(found[3].starts_with("f.yaml:1:1: listen.admin: "));
  CHECK(found[4].starts_with("f.yaml:2:3: node.data_dir: "));
  CHECK(found[5].starts_with("f.yaml:4:9: cluster.name: "));
  CHECK(found[6].starts_with("f.yaml:6:9: cluster.members.n1: "));
  CHECK(found[7].starts_with("f.yaml:8:9: raft.tick: "));
  CHECK(found[8].starts_with("f.yaml:9:3: "));
}

// This includes files with only comments.
TEST_CASE("an empty file lacks the required keys") {
  for (const char* text : {"", "\n\n", "# nothing\n", "---\n", "{}\n"}) {
    CAPTURE(text);
    CHECK(complaints(text).size() == 7);
  }
}

// Control characters in names are written as text, and long names are shortened.
TEST_CASE("quoted text cannot control the terminal") {
  CHECK(complaints(sample + "log: {level: \"\\e[31mred\"}\n")[0].contains("`\\x1b[31mred`"));
  CHECK(complaints(sample + "log: {level: " + std::string(5000, 'x') + "}\n")[0].size() < 250);
}

// The file is missing, a directory, or far too large.
TEST_CASE("the error for an unreadable file names the file") {
  const auto missing = load("/nonexistent/q.yaml");
  REQUIRE(missing.has_error());
  CHECK(missing.error().text() == "/nonexistent/q.yaml: cannot be read: No such file or directory\n");
  const auto directory = load("/");
  REQUIRE(directory.has_error());
  CHECK(directory.error().text() == "/: cannot be read: Is a directory\n");

  const auto path = std::filesystem::temp_directory_path() / ("quorumd-config-" + std::to_string(::getpid()) + ".yaml");
  std::ofstream(path) << sample;
  CHECK(load(path).has_value());
  std::ofstream(path) << std::string(300 * 1024, '#');
  const auto large = load(path);
  REQUIRE(large.has_error());
  CHECK(large.error().text() == path.string() + ": expected a configuration of at most 256 KiB, got more\n");
  std::filesystem::remove(path);
}

} // namespace parse_test
