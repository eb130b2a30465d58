#include "tests/cluster/networks.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <string>
#include <thread>
#include <vector>

// Measured timeouts, with real processes and the kernel's TCP.
namespace quorumd::testing::timing_test {
namespace {

client::timing_report timing_of(cluster& c, std::size_t i) {
  std::optional<client::status_row> row;
  REQUIRE(eventually([&] { return (row = c.status(i)) && row->timing; }, seconds(20)));
  return *row->timing;
}

bool has_part(const std::string& text, const std::string& part) {
  INFO(text);
  return text.contains(part);
}

void freeze(cluster& c, std::size_t i, milliseconds length) {
  c.pause(i);
  std::this_thread::sleep_for(length); // the silence is the test's input, not a wait for a result
  c.resume(i);
}

/// Waits until both followers have measured their leader for a second.
std::size_t measured_leader(cluster& c) {
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != leader) REQUIRE(eventually([&] { return timing_of(c, i).line.observed >= seconds(1); }, seconds(20)));
  return leader;
}

} // namespace

// The timeouts are long, so that a busy machine causes no silence of its own.
TEST_CASE("timing: followers that heard their leader late outlast a silence beyond the configured timeout") {
  cluster c("timing_rises", {.set = {"raft.election_timeout=2s", "raft.timing=measured"}});
  c.start_all();
  const std::size_t leader = measured_leader(c);
  const std::size_t follower = (leader + 1) % 3;
  const term led = c.status(leader)->term;
  freeze(c, leader, milliseconds(1600));
  for (const std::size_t i : {follower, (leader + 2) % 3})
    REQUIRE(eventually([&] { return timing_of(c, i).patience >= seconds(3); }, seconds(10)));
  CHECK(c.logged(follower, "election timeout rises to "));
  CHECK(c.logged(follower, "from 2s: the leader was heard 1."));
  CHECK(has_part(done(c.at(leader, {"timing"})).output, "election_timeout 2s: no false alarm in "));
  CHECK(has_part(done(c.at(leader, {"status"})).errors, c.node_name(follower) + " has election timeout "));
  CHECK(has_part(done(c.at(leader, {"status", "--output", "json"})).output, R"("patience_reason":"late")"));
  CHECK(has_part(done(c.at(leader, {"latency"})).output, "s: the leader was heard 1."));
  raw_connection http(c.client_place(follower));
  std::string page;
  REQUIRE(http.send("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"));
  CHECK(http.says("quorumd_raft_patience_seconds ", page));
  CHECK(http.says(R"(quorumd_raft_patience_reason{of="late"} 1)", page));

  freeze(c, leader, milliseconds(2400));
  done(c.at(follower, {"put", "k", "v"}));
  CHECK(c.status(follower)->term == led);
  CHECK_FALSE(c.logged(follower, "silent for"));
  CHECK(has_part(done(c.at(leader, {"timing"})).output, "election_timeout 2s: 1 false alarm in "));
}

TEST_CASE("timing: chosen timers only get advice, and a false election doubles the advice") {
  cluster c("timing_advice", {.set = {"raft.election_timeout=1s"}});
  c.start_all();
  const std::size_t old = measured_leader(c);
  c.pause(old);
  const std::size_t next = c.wait_leader(seconds(20), old);
  c.resume(old);
  const std::size_t third = 3 - old - next;
  REQUIRE(eventually([&] { return timing_of(c, third).false_elections == 1; }, seconds(20)));
  const client::timing_report t = timing_of(c, third);
  CHECK(t.mode == client::timing_mode::advise);
  CHECK(t.patience == seconds(1));
  CHECK(t.advised >= seconds(2));
  CHECK(has_part(done(c.at(third, {"timing"})).output, "1 false election since its start"));
}

TEST_CASE("timing: a follower's own pause does not count, and members with fixed timing work beside the others") {
  cluster c("timing_mixed", {.set = {"raft.election_timeout=2s"}});
  c.start(0, {"raft.timing=measured"});
  c.start(1, {"raft.timing=measured"});
  const std::size_t leader = c.wait_leader();
  c.start(2, {"raft.timing=fixed"});
  c.wait_all_healthy();
  const std::size_t follower = 1 - leader;
  REQUIRE(eventually([&] { return timing_of(c, follower).line.observed >= seconds(1); }, seconds(20)));
  freeze(c, follower, milliseconds(1500));
  done(c.at(follower, {"put", "k", "v"}));
  CHECK(timing_of(c, follower).line.largest < seconds(1));
  CHECK(timing_of(c, follower).patience == seconds(2));

  done(c.anywhere({"leader", "transfer", c.node_name(2)}));
  done(c.at(follower, {"put", "k", "v"}));
  CHECK(has_part(done(c.at(2, {"timing"})).output, "nothing is measured: the leader has fixed timing"));
  CHECK(timing_of(c, follower).patience == seconds(2));
}

// A round trip takes 80 ms, and each line loses one packet of twelve. TCP's retransmissions then hold up heartbeats.
TEST_CASE("timing: on lines with delay, jitter and loss the patience rises, and no write is lost") {
  networks net(3, link_quality{.delay_ms = 20, .jitter_ms = 8, .loss_percent = 4});
  if (!net.made()) return;
  cluster c("timing_lossy", {.hosts = net.hosts()});
  c.start_all();
  c.wait_leader(seconds(60));
  std::vector<word> acknowledged;
  const auto has_learned = [&] {
    const word w{"lossy" + std::to_string(acknowledged.size()), "value"};
    if (const outcome o = put_once(c.client_place(acknowledged.size() % 3), w.key, w.value, seconds(5));
        o.answered && o.code == wire::request_errc::none)
      acknowledged.push_back(w);
    bool patient = acknowledged.size() >= 10;
    for (std::size_t i = 0; i < c.size() && patient; ++i) patient = timing_of(c, i).patience > milliseconds(300);
    return patient;
  };
  REQUIRE(eventually(has_learned, seconds(150)));
  const std::size_t follower = c.follower();
  CHECK(c.logged(follower, "election timeout rises to "));
  for (const word& w : acknowledged) {
    const auto read = [&] { return c.run({"get", w.key, "--socket", c.socket(follower)}).output == "value\n"; };
    REQUIRE(eventually(read, seconds(30)));
  }
}

} // namespace quorumd::testing::timing_test
