#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>

namespace earlier_keys_test {

using namespace quorumd::config;

namespace {

const std::string alone =
    "node: {name: n1, data_dir: /var/lib/quorumd}\n"
    "cluster: {name: demo, members: {n1: '127.0.0.1:2380'}}\n"
    "listen: {peer: '127.0.0.1:2380', client: '127.0.0.1:2379', admin: /run/quorumd/admin.sock}\n";

std::string trimmed(const std::string& text) {
  const std::size_t from = text.find_first_not_of(' ');
  return from == std::string::npos ? std::string() : text.substr(from, text.find_last_not_of(' ') + 1 - from);
}

} // namespace

// earlier_keys.txt has a line for each key with values that earlier versions accepted while all other keys had their
// defaults.
TEST_CASE("every key and value that an earlier version accepted is accepted") {
  std::ifstream file(QUORUMD_SOURCE_DIR "/tests/config/earlier_keys.txt");
  std::size_t checked = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.front() == '#') continue;
    const std::size_t equals = line.find('=');
    std::istringstream values(line.substr(equals + 1));
    for (std::string value; std::getline(values, value, '|');) {
      const std::string set = trimmed(line.substr(0, equals)) + "=" + trimmed(value);
      const lines found = complaints(alone, {set});
      CHECK_MESSAGE(found.empty(), set, ": ", found.empty() ? std::string() : found.front());
      ++checked;
    }
  }
  CHECK(checked > 80);
}

// The first version had no such rule, and no limit for all clients' queues together.
TEST_CASE("sizes that only later rules call inconsistent are adjusted") {
  const std::vector<std::string> set{"limits.client_queue_bytes_max=1GiB", "raft.inflight_bytes_max=1GiB"};
  const auto read = parse(sample, "f.yaml", set);
  REQUIRE(read.has_value());
  CHECK(read->limits.client_queues_bytes_max == read->limits.client_queue_bytes_max);
  CHECK(read->raft.inflight_bytes_max == read->limits.peer_queue_bytes_max / 2);

  const std::vector<std::string> small{"limits.peer_queue_bytes_max=4MiB", "raft.append_bytes_max=4MiB"};
  const auto fitted = parse(sample, "f.yaml", small);
  REQUIRE(fitted.has_value());
  CHECK(fitted->raft.inflight_bytes_max == std::uint64_t{2} << 20);
  CHECK(fitted->raft.append_bytes_max == fitted->raft.inflight_bytes_max);
}

} // namespace earlier_keys_test
