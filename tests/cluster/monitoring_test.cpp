#include "tests/cluster/cluster.hpp"
#include "tests/support/skip.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <cstdlib>
#include <memory>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

// The nodes have all metrics that docs/monitoring uses, and Prometheus can read them.
namespace quorumd::testing::monitoring_test {
namespace {

constexpr const char* promtool = "/usr/bin/promtool";

/// The whole answer to one request.
std::string said_of(const place& at, const std::string& target, const std::string& method = "GET") {
  raw_connection raw(at);
  REQUIRE(raw.send(method + " " + target + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
  std::string said;
  REQUIRE(raw.closed_within(seconds(10), &said));
  return said;
}

/// The body of /metrics.
std::string metrics_page(cluster& c, std::size_t i, const std::string& query = {}) {
  const std::string said = said_of(c.client_place(i), "/metrics" + query);
  REQUIRE(said.starts_with("HTTP/1.1 200 OK\r\n"));
  return said.substr(said.find("\r\n\r\n") + 4);
}

std::set<std::string> series_of(const std::string& page) {
  std::set<std::string> names;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);)
    if (!line.starts_with('#')) names.insert(line.substr(0, line.find_first_of("{ ")));
  return names;
}

} // namespace

// This address only serves the node's state, not its data.
TEST_CASE("listen.metrics serves health and metrics, and nothing else") {
  cluster c("monitoring_port", {.nodes = 1});
  const place watched{c.client_place(0).ip, 21'381};
  c.start(0, {"listen.metrics=" + watched.ip + ":21381", "limits.clients_max=1"});
  c.wait_all_healthy();
  CHECK(said_of(watched, "/metrics").contains("\nquorumd_raft_has_leader 1\n"));
  CHECK(said_of(watched, "/health").ends_with("{\"health\":\"true\",\"reason\":\"\"}"));
  CHECK(said_of(watched, "/livez").starts_with("HTTP/1.1 200 "));
  CHECK(said_of(watched, "/debug/pprof/cmdline").starts_with("HTTP/1.1 200 "));
  CHECK(said_of(c.client_place(0), "/debug/pprof/cmdline").starts_with("HTTP/1.1 404 "));
  CHECK(said_of(watched, "/v3/kv/range", "POST").starts_with("HTTP/1.1 404 "));
  CHECK(said_of(c.client_place(0), "/v3/kv/range", "POST").starts_with("HTTP/1.1 400 "));
  CHECK(c.run({"--endpoint", watched.ip + ":21381", "get", "a"}).code != 0);
  {
    std::vector<std::unique_ptr<raw_connection>> many; // the address has 64 places
    for (int i = 0; i < 70; ++i) many.push_back(std::make_unique<raw_connection>(watched));
    CHECK(many.back()->closed_within(seconds(5)));
    CHECK_FALSE(many.front()->closed_within(milliseconds(200)));
    CHECK(c.run({"--endpoint", c.endpoint(0), "put", "a", "1"}).code == 0);
  }
  const auto has_place = [&] { return !raw_connection(watched).closed_within(milliseconds(100)); };
  CHECK(eventually(has_place, seconds(5)));
  CHECK(said_of(watched, "/livez").starts_with("HTTP/1.1 200 "));
  raw_connection other(watched);
  REQUIRE(other.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  CHECK(other.closed_within(seconds(10)));
  CHECK(eventually([&] { return c.log(0).contains("only HTTP/1.1 is spoken at listen.metrics"); }, seconds(5)));
}

TEST_CASE("the dashboard and the alerts only use metrics that exist") {
  cluster c("monitoring");
  c.start_all();
  c.wait_all_healthy();
  REQUIRE(c.anywhere({"put", "a", "1"}).code == 0);
  REQUIRE(c.anywhere({"link", "reset", "copy/", "--force"}).code == 0);
  const char* mark = R"({"as_of":"2024-01-01T00:00:00.000Z","home":"a","home_id":"1","boot":"1"})";
  REQUIRE(c.anywhere({"put", "quorumd-link/mark/copy/", mark}).code == 0);
  const auto settled = [&] {
    const auto series = series_of(metrics_page(c, 0));
    return series.contains("quorumd_store_quota_bytes") && series.contains("quorumd_link_age_seconds");
  };
  REQUIRE(eventually(settled, seconds(10))); // the cluster has its settings, and a copy
  std::set<std::string> there;
  for (std::size_t i = 0; i < c.size(); ++i) there.merge(series_of(metrics_page(c, i)));
  there.insert("quorumd_archive_last_time_seconds");                                       // with an archiver
  there.insert({"quorumd_backup_last_time_seconds", "quorumd_tls_certificate_days_left"}); // after a backup, with TLS
  there.insert("quorumd_condition"); // tests/clients/conditions_test.py reads it
  // With sites: tests/clients/sites_fleet_test.py reads them.
  there.insert({"quorumd_site_mode", "quorumd_site_read_age_seconds", "quorumd_site_certificate_expiry_time_seconds"});
  // With HotStuff: tests/clients/health_test.py reads them.
  there.insert({"quorumd_hotstuff_faulty", "quorumd_hotstuff_level", "quorumd_hotstuff_stalled_seconds"});
  // With keyspaces: tests/clients/leadership_test.py reads them.
  there.insert({"quorumd_group_leader_changes_total", "quorumd_keyspaces_full", "quorumd_keyspaces_groups_unready"});
  const std::regex name("quorumd_[a-z0-9_]+");
  for (const char* file : {"dashboard.json", "alerts.yml", "alerts_test.yml", "README.md"}) {
    const std::string text = read_file(std::string(QUORUMD_MONITORING) + "/" + file);
    std::size_t names = 0;
    for (std::sregex_iterator at(text.begin(), text.end(), name), end; at != end; ++at, ++names) {
      std::string asked = at->str();
      if (std::string(file) == "README.md" && !there.contains(asked))
        asked += "_bucket"; // it names a distribution as a whole
      CHECK_MESSAGE(there.contains(asked), (std::string(file) + " asks for " + asked));
    }
    CHECK(names > 0);
  }
  CHECK_FALSE(there.contains("quorumd_put_whole_second"));
}

// A leader measures the round trip to each follower; a follower measures none. All nodes use etcd's numbers for
// members.
TEST_CASE("a leader reports its followers' round trips under etcd's names") {
  cluster c("monitoring_etcd");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const auto seen = [&](std::size_t i) {
    const std::string page = metrics_page(c, i, "?compat=etcd");
    std::set<std::string> ids;
    const std::regex with_count("etcd_network_peer_round_trip_time_seconds_count\\{To=\"([0-9a-f]+)\"\\} [1-9]");
    for (std::sregex_iterator at(page.begin(), page.end(), with_count), end; at != end; ++at) ids.insert((*at)[1]);
    return ids;
  };
  for (int i = 0; i < 20; ++i) REQUIRE(c.at(leader, {"put", "a", "1"}).code == 0);
  std::set<std::string> others;
  for (std::size_t i = 0; i < c.size(); ++i) {
    std::ostringstream id;
    id << std::hex << c.status(i)->id.value();
    if (i != leader) others.insert(id.str());
    CHECK(metrics_page(c, i, "?compat=etcd").contains("\netcd_server_id{server_id=\"" + id.str() + "\"} 1\n"));
  }
  CHECK(seen(leader) == others);

  // The members that stay count the next leader as a change.
  const auto changes = [&](std::size_t i) {
    const std::string page = metrics_page(c, i, "?compat=etcd");
    const std::string series = "\netcd_server_leader_changes_seen_total ";
    return std::atoi(page.c_str() + page.find(series) + series.size());
  };
  const std::size_t stays = (leader + 1) % c.size();
  const int before = changes(stays);
  c.kill(leader);
  c.wait_leader();
  CHECK(eventually([&] { return changes(stays) > before; }, seconds(10)));
  CHECK(metrics_page(c, stays).contains("\nquorumd_peer_connected{of=\"" + c.node_name(leader) + "\"} 0\n"));
}

// A put that is refused for lack of space got its answer. A follower that forwards the answer does not count a failure
// either.
TEST_CASE("writes that are refused for lack of space do not count as failures") {
  cluster c("monitoring_refused", {.nodes = 3, .set = {"history.bytes_max=1MiB"}});
  c.start_all();
  c.wait_all_healthy();
  for (const char* key : {"x", "y", "z"}) REQUIRE(c.anywhere({"put", key, "-"}, std::string(1'000'000, 'v')).code == 0);
  REQUIRE(c.anywhere({"settings", "storage.quota_bytes=2MiB"}).code == 0);
  for (std::size_t i = 0; i < c.size(); ++i) {
    REQUIRE(c.at(i, {"put", "a", "1"}).code == 2);
    const std::string page = metrics_page(c, i);
    CHECK(page.contains("\nquorumd_client_writes_failed_total 0\n"));
    CHECK(page.contains("\nquorumd_store_full 1\n"));
  }
}

// Prometheus's own checker has no complaint about quorumd's names. About etcd's names, it says that one is a gauge but
// ends with total.
TEST_CASE("promtool accepts a node's metrics") {
  if (skips_without(promtool)) return;
  cluster c("monitoring_promtool");
  c.start_all();
  c.wait_all_healthy();
  REQUIRE(c.anywhere({"put", "a", "1"}).code == 0);
  const std::size_t leader = c.wait_leader();
  const command_result both = c.run_other({promtool, "check", "metrics"}, metrics_page(c, leader));
  CHECK(both.output + both.errors ==
        "etcd_debugging_mvcc_keys_total non-counter metrics should not have \"_total\" suffix\n"
        "etcd_debugging_mvcc_watcher_total non-counter metrics should not have \"_total\" suffix\n");
}

} // namespace quorumd::testing::monitoring_test
