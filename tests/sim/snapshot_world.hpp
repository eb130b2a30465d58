#pragma once

#include "daemon/node/group/group.hpp"
#include "tests/sim/test_cluster.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Common parts of the tests of slow snapshots.
namespace quorumd::sim {

using namespace std::chrono_literals;

inline constexpr std::size_t mebibyte = std::size_t{1} << 20;

/// The snapshot worker needs five seconds for each mebibyte. There are no other faults.
inline plan slow_snapshots() {
  plan p;
  p.seed = 1;
  p.wal.segment_bytes = mebibyte;
  p.wal.reserve_bytes = 65536;
  p.snapshot_worker.per_mib = 5s;
  p.group.snapshots.every_entries = 40;
  p.group.snapshots.trailing_entries = 0;
  p.staggered = false;
  p.group.transfers.delegate = false;
  return p;
}

/// A follower sends snapshots for the leader.
inline plan delegated_snapshots() {
  plan p = slow_snapshots();
  p.group.transfers.delegate = true;
  return p;
}

/// A cluster that a test controls, with values of a quarter of a mebibyte.
class world final : public test_cluster {
 public:
  explicit world(plan p)
      : test_cluster(std::move(p)) {}

  /// Puts that many values under different keys, and waits until all nodes have applied them.
  void write(std::size_t values) {
    for (std::size_t i = 0; i < values; ++i) {
      const std::string key = "key" + std::to_string(next_key_++);
      const std::string value = testing::noise(mebibyte / 4, kv::hash_of_text(key));
      add(kv::put{.key = key, .value = value, .lease = {}});
    }
    submit();
    REQUIRE(until([&] { return answered() == next_key_; }, 60s));
  }

  /// Removes the node until heal(), and writes that many values, so that the log no longer reaches back to it.
  void leave_behind(node_id id, std::size_t values) {
    const log_index last = core(id).last_index();
    cluster().crash(id, false, 10'000h, "the test");
    write(values);
    const node_id leader = cluster().leader();
    REQUIRE(until([&] { return core(leader).first_index() > last.next(); }, 1000s));
  }
  [[nodiscard]] bool caught_up(node_id id) {
    return cluster().up(id) && cluster().leader() && core(id).commit() == core(cluster().leader()).commit() &&
           cluster().the_node(id).the_keyspace().state().applied() == core(id).commit() && !is_loading(id);
  }
  [[nodiscard]] bool is_loading(node_id id) {
    return cluster().up(id) && cluster().the_node(id).the_keyspace().state().is_loading();
  }

 private:
  std::uint64_t next_key_ = 0;
};

/// The node's files with that ending.
inline std::vector<std::string> files_of(world& w, node_id id, std::string_view kind) {
  std::vector<std::string> all = w.cluster().disk(id).memory().paths();
  std::erase_if(all, [&](const std::string& p) { return !p.ends_with(kind); });
  return all;
}

/// The size of the only file with that ending; 0 if there is none.
inline std::uint64_t bytes_of(world& w, node_id id, std::string_view kind) {
  const auto files = files_of(w, id, kind);
  if (files.empty()) return 0;
  return w.cluster().disk(id).files().open(files.front(), storage::file_system::mode::read).value()->size().value();
}

/// Waits until that many bytes of the snapshot have arrived.
inline bool arrived(world& w, node_id id, std::uint64_t bytes) {
  // A whole transfer may take under a second.
  for (int looks = 0; looks < 2000 && bytes_of(w, id, ".part") < bytes; ++looks) w.go_on(100ms);
  return bytes_of(w, id, ".part") >= bytes;
}

inline const node::snapshot_traffic& sent_by(world& w, node_id id) {
  return w.cluster().the_node(id).the_group().metrics().snapshots_sent;
}

struct three_nodes {
  node_id leader;
  node_id behind; ///< a follower
  node_id other;
};

inline three_nodes nodes_of(world& w) {
  const node_id leader = w.cluster().leader();
  const node_id behind = w.follower();
  return {.leader = leader, .behind = behind, .other = node_id(6 - leader.value() - behind.value())};
}

/// One follower was away while that many values were written, and has returned. The other follower must send it a
/// snapshot.
inline three_nodes one_comes_back(world& w, std::size_t values) {
  const three_nodes n = nodes_of(w);
  w.leave_behind(n.behind, values);
  w.cluster().heal();
  return n;
}

} // namespace quorumd::sim
