#include "config/host_limits.hpp"
#include "config/validate.hpp"
#include "consensus/types/capacity.hpp"
#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace quorumd::config::host_test {
namespace {

struct fake_host {
  fake_host(const std::string& groups, const std::string& mounts) {
    REQUIRE(::mkdtemp(root.data()) != nullptr);
    write("/proc/self/cgroup", groups);
    write("/proc/self/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw\nnonsense\n" + mounts);
  }
  ~fake_host() {
    std::error_code ignored;
    std::filesystem::remove_all(root, ignored);
  }
  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text << '\n';
  }
  std::string root = std::filesystem::temp_directory_path() / "quorumd-host-XXXXXX";
};

} // namespace

TEST_CASE("cgroup 2: the lowest limit on the way up counts") {
  const fake_host h("0::/pods/a:b/c", "2 1 0:2 / /my\\040groups rw shared:4 - cgroup2 cgroup2 rw,nsdelegate");
  const control_groups groups(h.root);
  h.write("/my groups/pods/a:b/c/memory.max", "max");
  h.write("/my groups/pods/a:b/c/cpu.max", "max 100000");
  h.write("/my groups/pods/other/memory.max", "1");
  CHECK(groups.memory_bytes() == 0);
  CHECK(groups.processors() == 0);
  h.write("/my groups/pods/memory.max", "5000");
  h.write("/my groups/pods/a:b/memory.max", "7000");
  h.write("/my groups/pods/cpu.max", "250000 100000");
  CHECK(groups.memory_bytes() == 5000);
  CHECK(groups.processors() == 3);
  h.write("/my groups/pods/a:b/c/memory.high", "4000");
  CHECK(groups.memory_bytes() == 4000);
}

TEST_CASE("cgroup 2: a namespace's root counts only for the processes in it") {
  const fake_host h("0::/", "2 1 0:2 / /g rw - cgroup2 cgroup2 rw");
  h.write("/g/memory.max", "5000");
  CHECK(control_groups(h.root).memory_bytes() == 5000);
  h.write("/proc/self/cgroup", "0::/../outside");
  CHECK(control_groups(h.root).memory_bytes() == 0);
  CHECK(control_groups(h.root + "/missing").memory_bytes() == 0);
}

TEST_CASE("cgroup 1: a container has mounted only its own groups") {
  const fake_host h("5:cpuset:/x\n4:memory:/docker/a\n3:cpu,cpuacct:/docker/a/b\n0::/",
                    "2 1 0:2 /docker/a /g/memory ro - cgroup cgroup rw,memory\n"
                    "3 1 0:3 /docker/a /g/cpu ro - cgroup cgroup rw,cpu,cpuacct");
  const control_groups groups(h.root);
  h.write("/g/memory/memory.limit_in_bytes", "9223372036854771712");
  h.write("/g/cpu/b/cpu.cfs_quota_us", "-1");
  h.write("/g/cpu/b/cpu.cfs_period_us", "100000");
  CHECK(groups.memory_bytes() == 0);
  CHECK(groups.processors() == 0);
  h.write("/g/memory/memory.stat", "cache 1\nhierarchical_memory_limit 9000");
  h.write("/g/cpu/b/cpu.cfs_quota_us", "10000");
  CHECK(groups.memory_bytes() == 9000);
  CHECK(groups.processors() == 1);
}

TEST_CASE("a memory limit lowers only the sizes that were not given") {
  const settings s = parse(sample, "f", lines{"raft.cache_bytes_max=32MiB"}, {}, 128 * mib).value();
  CHECK(s.storage.quota_bytes == 42 * mib);
  CHECK(s.history.bytes_max == 8 * mib);
  CHECK(s.limits.client_queues_bytes_max == 16 * mib);
  CHECK(s.raft.cache_bytes_max == 32 * mib);
  const settings large = parse(sample, "f", lines{"runtime.memory_bytes=64GiB"}, {}, 128 * mib).value();
  CHECK(large.storage == storage_settings());
  CHECK(large.limits == limits_settings());
  CHECK(complaints(sample, {"runtime.memory_bytes=1MiB"}).size() == 1);
}

// Pinned history is not among them, because it yields when memory is short.
TEST_CASE("the default limits fit into the memory together") {
  constexpr std::uint64_t program_bytes = 24 * mib;
  for (std::uint64_t memory = 128 * mib; memory < 64 * gib; memory += memory / 8) {
    CAPTURE(memory);
    const settings s = parse(sample, "f", {}, {}, memory).value();
    const std::uint64_t log_bytes = 2 * s.raft.uncommitted_bytes_max + s.raft.cache_bytes_max;
    const std::uint64_t queue_bytes =
        s.limits.client_queues_bytes_max + s.limits.watches_bytes_max + 2 * s.limits.peer_queue_bytes_max;
    CHECK(s.storage.quota_bytes <= capacity_of(memory));
    CHECK(capacity_of(memory) + log_bytes + queue_bytes + program_bytes <= memory);
    CHECK(heap_bytes_max_of(memory) + program_bytes <= memory);
  }
}

TEST_CASE("a small volume lowers the sizes of the log that were not given, and they stay valid") {
  const auto fitted = [](std::uint64_t volume_bytes, const provenance& from = {}) {
    settings s = parse(sample, "f").value();
    s.storage = {};
    fit_to_volume(s, from, volume_bytes);
    std::vector<mistake> found;
    validate(s, from, found);
    CHECK(found.empty());
    return s.storage;
  };
  CHECK(fitted(0) == storage_settings());
  CHECK(fitted(2 * gib) == storage_settings());
  CHECK(fitted(gib).segment_bytes == 32 * mib);
  CHECK(fitted(gib).reserve_bytes == 64 * mib);
  CHECK(fitted(64 * mib).segment_bytes == 3 * mib); // two of the largest requests
  CHECK(fitted(64 * mib).reserve_bytes == 4 * mib);
  CHECK(fitted(64 * mib).snapshot_every_bytes == 8 * mib);
  CHECK(fitted(1).reserve_bytes == 3 * mib);
  settings small = parse(sample, "f").value();
  fit_to_volume(small, {}, 64 * mib);
  CHECK(small.history.bytes_max == 8 * mib);
  CHECK(small.runtime.derived_history); // so it lowers no stored setting
  provenance chosen;
  chosen.given["storage.segment_bytes"] = {};
  CHECK(fitted(64 * mib, chosen).segment_bytes == 64 * mib);
  CHECK(fitted(64 * mib, chosen).reserve_bytes == 64 * mib);
  CHECK(volume_bytes_of("/tmp/not/made/yet") == std::filesystem::space("/tmp").capacity);
}

TEST_CASE("no memory limit makes a valid configuration invalid") {
  for (const char* given : {"history.bytes_max=2GiB", "storage.quota_bytes=512MiB", "limits.request_bytes_max=10MiB",
                            "limits.client_queue_bytes_max=1GiB", "limits.client_queues_bytes_max=16MiB",
                            "limits.inflight_per_client_max=65536", "raft.append_bytes_max=8MiB"})
    for (std::uint64_t memory = mib; memory < 64 * gib; memory *= 3) {
      CAPTURE(given);
      CAPTURE(memory);
      CHECK(parse(sample, "f", lines{given}, {}, memory).has_value());
    }
}

TEST_CASE("brackets and zones in addresses follow Go") {
  CHECK(parse_address("[127.0.0.1]:2379").value().text() == "127.0.0.1:2379");
  CHECK(parse_url("http://[node.example]:2379").value().text() == "http://node.example:2379");
  const url zoned = parse_url("http://[fe80::1%25eth0]:2379").value();
  CHECK(zoned.at == parse_address("[fe80::1%eth0]:2379").value());
  CHECK(zoned.text() == "http://[fe80::1%25eth0]:2379");
  for (const char* text : {"[]:1", "[fe80::1%]:1", "[[::1]]:1", "[a b]:1"}) CHECK(parse_address(text).has_error());
}

} // namespace quorumd::config::host_test
