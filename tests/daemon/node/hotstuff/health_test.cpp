#include "daemon/node/group/clock_offsets.hpp"
#include "daemon/node/hotstuff/health_board.hpp"
#include "daemon/node/hotstuff/progress_gauge.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <vector>

namespace quorumd::node::health_test {
namespace {

using namespace std::chrono_literals;
using client::voter_state;

constexpr coro::time_point health_start(1h);

client::status_row sound_row(const std::vector<node_id>& unreached = {}) {
  return {.id = node_id(1), .leader = node_id(1), .term = term(1), .accepting = true, .unreached = unreached};
}

/// Four connected members, as the first one sees them.
client::hotstuff_report judged(const health_board& board, coro::duration after = {}) {
  client::hotstuff_report r;
  for (std::uint64_t n = 1; n <= 4; ++n) r.seats.push_back({.id = node_id(n), .weight = 1, .connected = true});
  board.judge(r.seats, sound_row(), health_start + after);
  return r;
}

} // namespace

TEST_CASE("health: a member counts as faulty for its disk, its lag or its votes, but not for a lone timeout") {
  health_board board(5s);
  client::status_row row = sound_row();
  row.votes = voter_state::timed_out;
  board.applied(log_index(9), health_start);
  board.heard(node_id(2), row);
  CHECK(judged(board).faulty() == 0);
  SUBCASE("full") {
    row.accepting = false;
  }
  SUBCASE("slow") {
    row.log_backlog_s = 2;
  }
  SUBCASE("no votes") {
    row.votes = voter_state::not_voting;
  }
  SUBCASE("lag") {
    board.applied(log_index(9), health_start + 5s);
  }
  board.heard(node_id(2), row);
  CHECK(judged(board).faulty() == 1);
}

TEST_CASE("health: a cut costs one member, and a false claim costs only its sender") {
  health_board board(5s);
  board.heard(node_id(2), sound_row({node_id(3)}));
  board.heard(node_id(3), sound_row({node_id(2)}));
  CHECK(judged(board).faulty() == 1);
  board.heard(node_id(3), sound_row({node_id(1), node_id(2), node_id(4)}));
  CHECK(judged(board).faulty() == 1);
  CHECK(judged(board).seats[2].state == voter_state::partitioned);
}

TEST_CASE("health: a distant member is not silent just because it answers after each round") {
  health_board board(5s);
  board.heard(node_id(2), sound_row());
  board.missed(node_id(2), health_start);
  CHECK(judged(board).seats[1].state == voter_state::silent);
  board.heard(node_id(2), sound_row());
  board.missed(node_id(2), health_start);
  CHECK(judged(board).faulty() == 0);
  CHECK(judged(board, 5s).faulty() == 1);
}

TEST_CASE("health: a near member that has just returned is silent at its first missed round") {
  health_board board(5s);
  board.missed(node_id(2), health_start);
  board.heard(node_id(2), sound_row());
  board.was_in_time(node_id(2));
  board.missed(node_id(2), health_start);
  CHECK(judged(board).seats[1].state == voter_state::silent);
}

TEST_CASE("health: an idle member probes, and the commits of others do not hide that its probe waits") {
  progress_gauge gauge(5s, health_start);
  gauge.observe({}, health_start + 10s);
  CHECK(gauge.wants_probe(0, 0s));
  CHECK_FALSE(gauge.wants_probe(0, 1s));
  CHECK_FALSE(gauge.wants_probe(1, 0s));
  gauge.observe({.own_waits = true, .owes_vote = true}, health_start + 11s);
  CHECK(gauge.stall() / 1s == 0);
  gauge.observe({.committed = 7, .own_waits = true, .owes_vote = true}, health_start + 17s);
  CHECK(gauge.stall() / 1s == 6);
  CHECK(gauge.misses_votes());
  gauge.observe({.committed = 8, .own_applied = 1, .own_waits = true}, health_start + 18s);
  CHECK(gauge.stall() / 1s == 0);
  CHECK_FALSE(gauge.misses_votes());
}

TEST_CASE("health: the median names the wrong clock, and a slow answer is no skew") {
  clock_offsets clocks;
  clocks.measured(node_id(2), 53'000, health_start, health_start + 4s);
  clocks.measured(node_id(3), 50'000, health_start, health_start);
  clocks.measured(node_id(4), UINT64_MAX, health_start, health_start);
  const auto all = clocks.from_median(node_id(1), 55'000, health_start + 5s);
  CHECK(all.at(node_id(1)) == 0);
  CHECK(all.at(node_id(2)) == 0);
  CHECK(all.at(node_id(4)) > 0);
  CHECK(clocks.from_median(node_id(1), 25'000, health_start + 5s).at(node_id(1)) == -30'000);
}

} // namespace quorumd::node::health_test
