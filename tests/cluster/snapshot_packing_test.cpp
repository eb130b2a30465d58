#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

// The snapshots that leaders send, between real processes.
namespace quorumd::testing::snapshot_packing_test {
namespace {

/// Words whose values look like records of a program.
std::vector<word> records(std::size_t count, std::size_t first) {
  std::vector<word> words = make_words(count, first);
  for (word& w : words)
    w.value = R"({"host":"edge-)" + w.value + R"(.example","state":"serving","tags":["blue","weight-10"],"retries":3})";
  return words;
}

/// A number in the output of `latency`.
std::uint64_t reading(const std::string& printed, const std::string& name) {
  const std::size_t at = printed.find("\"name\":\"" + name + "\"");
  REQUIRE(at != std::string::npos);
  return std::stoull(printed.substr(printed.find("\"value\":", at) + 8));
}

/// Keeps a member away until it needs a snapshot, and waits until it has one. All members then have the words.
void leave_behind(cluster& c, std::vector<word>& words) {
  const std::size_t leader = c.wait_leader();
  const std::size_t away = c.follower();
  c.kill(away);
  const std::vector<word> more = records(10'000, words.size());
  words.insert(words.end(), more.begin(), more.end());
  REQUIRE(c.anywhere({"import", "-"}, to_lines(more)).code == 0);
  REQUIRE(c.logged_within(leader, "snapshot taken at index", seconds(20)));
  // A follower sends a snapshot only if its own is new enough. A backup makes it take one.
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != leader && i != away) done(c.at(i, {"snapshot", "save", "-"}));
  c.start(away);
  REQUIRE(c.logged_within(away, "snapshot installed at index", seconds(30)));
  c.check_all_hold(words);
}

/// The snapshots that all nodes have sent, in bytes of their files and on the streams.
struct traffic {
  explicit traffic(cluster& c) {
    for (std::size_t i = 0; i < c.size(); ++i) {
      const command_result r = c.anywhere({"latency", "--node", c.node_name(i), "--output", "json"});
      REQUIRE(r.code == 0);
      // Both values are from the same moment, because another transfer may be under way.
      file += reading(r.output, "snapshot.sent_bytes");
      wire += reading(r.output, "snapshot.sent_wire_bytes");
    }
  }
  std::uint64_t file = 0;
  std::uint64_t wire = 0;
};

cluster_options short_log() {
  cluster_options o;
  o.set = {"storage.segment_bytes=1MiB", "storage.snapshot_every_bytes=1MiB", "storage.trailing_entries=100",
           "storage.reserve_bytes=1MiB", "limits.request_bytes_max=256KiB"};
  o.steady = true;
  return o;
}

} // namespace

TEST_CASE("a member that was away gets a compressed snapshot") {
  cluster c("snapshot_zstd", short_log());
  c.start_all();
  std::vector<word> words;
  leave_behind(c, words);
  const traffic sent(c);
  CHECK(sent.file > 0);
  CHECK(sent.wire == sent.file); // the file is compressed already
  // A follower sends it, because the leader has other work.
  const std::size_t leader = c.wait_leader();
  REQUIRE(c.logged_within(leader, " has sent n", seconds(20)));
  const command_result own = c.anywhere({"latency", "--node", c.node_name(leader), "--output", "json"});
  CHECK(reading(own.output, "snapshot.sent_bytes") == 0);
}

} // namespace quorumd::testing::snapshot_packing_test
