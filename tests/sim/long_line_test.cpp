#include "tests/sim/test_cluster.hpp"
#include "tests/sim/timing/steady_writer.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>

// Whole nodes on virtual time: lines whose round trip is longer than the measured patience.
namespace quorumd::sim::long_line_test {
namespace {

using namespace std::chrono_literals;

/// A round trip of 340 ms, with the settings that docs/internals/timing.md gives for it.
plan long_lines(client::timing_mode mode) {
  plan p;
  p.seed = 1;
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.network.delay_least = p.network.delay_most = 170ms;
  p.group.raft.election_ticks = 100;
  p.group.timing = {.mode = mode, .minute = 600ms};
  return p;
}

} // namespace

TEST_CASE("on long lines, the streams last through a long calm, and a lost leader is replaced") {
  for (const client::timing_mode mode : {client::timing_mode::measured, client::timing_mode::fixed}) {
    CAPTURE(std::string(client::name_of(mode)));
    std::optional<steady_writer> writer; // outlives the cluster
    test_cluster w(long_lines(mode), 30s);
    writer.emplace(w.clock(), w.cluster(), 50ms);
    w.go_on(2s);
    const std::uint64_t connections = w.cluster().network().counters().connections;
    w.go_on(20s);
    const auto patience = w.cluster().the_node(w.follower()).the_raft().timing().patience;
    REQUIRE(patience == (mode == client::timing_mode::measured ? 100ms : 1s));
    CHECK(w.cluster().network().counters().connections == connections);
    w.cluster().crash(w.cluster().leader(), true, 10'000h, "the test");
    w.go_on(10s);
    CHECK(writer->silence() < 500ms);
  }
}

} // namespace quorumd::sim::long_line_test
