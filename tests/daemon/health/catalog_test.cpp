#include "daemon/health/assessment.hpp"
#include "daemon/health/standby_conditions.hpp"
#include "daemon/marks/link_conditions.hpp"
#include "daemon/node/keyspace/upkeep/feature_reports.hpp"
#include "tests/daemon/health/sound_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <fstream>
#include <functional>
#include <map>
#include <sstream>

namespace quorumd::health {
namespace {

using namespace std::chrono_literals;

/// Everything from which a member derives conditions. It begins sound.
struct evidence {
  std::vector<client::status_row> rows = sound_cluster(3);
  client::links_reply links{.rows = {{.prefix = "config/", .mode = client::link_mode::good, .revision = revision(1)}},
                            .runs = true,
                            .sites = {{.name = "s1", .version = "1", .mode = client::link_mode::good}}};
  client::log_request archiver{.reader = 1};
  std::uint64_t full_tenants = 0;
  std::optional<kv::standby_report> standby_report;

  client::hotstuff_report& hotstuff() {
    client::hotstuff_report& h = rows[0].hotstuff.emplace();
    h.epoch = 1;
    for (const client::status_row& r : rows) h.seats.push_back({r.id, r.name, 1, true});
    return h;
  }

  [[nodiscard]] std::vector<condition> assess_with(board& b) const {
    b.post("links", link::conditions_of(links));
    std::vector<condition> standbys;
    if (standby_report) standbys.push_back(condition_of_standby("blue", {.report = *standby_report}, 1'000'000));
    b.post("standbys", standbys);
    node::post_archiver(b, archiver, {});
    node::post_full_tenants(b, group_id(1), full_tenants, std::vector<std::string>(full_tenants, "t"));
    std::vector<client::status_row> all = rows;
    all[0].reported = b.reported({});
    return assess(all);
  }
};

const std::map<code, std::function<void(evidence&)>>& causes() {
  using enum code;
  static const std::map<code, std::function<void(evidence&)>> all{
      {no_leader, [](evidence& e) { e.rows[0].role = raft::role::candidate; }},
      {split, [](evidence& e) { e.rows[1].split = "n3 has another history"; }},
      {member_unreachable, [](evidence& e) { e.rows[2].error = "unreachable"; }},
      {member_refused, [](evidence& e) { e.rows[2].error = "refused", e.rows[2].refused = true; }},
      {partition, [](evidence& e) { e.rows[1].unreached = {node_id(3)}, e.rows[2].unreached = {node_id(2)}; }},
      {lagging, [](evidence& e) { e.rows[0].earlier_commit = e.rows[1].commit = log_index(9); }},
      {group_lagging,
       [](evidence& e) {
         for (client::status_row& r : e.rows) r.further = {{.leader = node_id(1), .ready = r.name != "n3"}};
       }},
      {loading_snapshot, [](evidence& e) { e.rows[2].loading = true; }},
      {sole_copy, [](evidence& e) { e.rows[0].sole_copy = e.rows[2].witness = true; }},
      {election_timeout_raised,
       [](evidence& e) {
         e.rows[1].timing = {.reason = client::patience_reason::followers, .patience = 2s, .configured = 1s};
       }},
      {mixed_versions, [](evidence& e) { e.rows[0].speaks = 2; }},
      {clock_skew, [](evidence& e) { e.rows[1].clock_skew_ms = -3000; }},
      {corrupt, [](evidence& e) { e.rows[1].corrupt = "its hash differs"; }},
      {diverged, [](evidence& e) { e.rows[1].corrupt = "the leader lacks writes", e.rows[1].diverged = true; }},
      {log_end_lost, [](evidence& e) { e.rows[1].lacks_entries = true; }},
      {slow_disk, [](evidence& e) { e.rows[1].log_backlog_s = 9; }},
      {disk_full, [](evidence& e) { e.rows[1].accepting = false; }},
      {quota_reached, [](evidence& e) { e.rows[0].settings = {.quota_bytes = 1000}, e.rows[0].store_bytes = 1000; }},
      {quota_nearly_used, [](evidence& e) { e.rows[0].settings = {.quota_bytes = 1000}, e.rows[0].store_bytes = 800; }},
      {memory_full, [](evidence& e) { e.rows[0].memory_alarm = "n2 has no memory left"; }},
      {memory_nearly_used, [](evidence& e) { e.rows[1].memory_bytes = e.rows[1].stores_bytes = 1 << 30; }},
      {keyspace_full, [](evidence& e) { e.full_tenants = 1; }},
      {certificate_expired, [](evidence& e) { e.rows[1].certificate_days = 0; }},
      {certificate_expires, [](evidence& e) { e.rows[1].certificate_days = 29; }},
      {routes_differ, [](evidence& e) { e.rows[0].routes.emplace(), e.rows[1].routes = {.default_closed = true}; }},
      {default_open, [](evidence& e) { e.rows[0].has_keyspaces = e.rows[0].open = true; }},
      {default_closed_by_others,
       [](evidence& e) {
         e.rows[0].open = true;
         e.rows[0].routes.emplace();
         e.rows[0].default_closure = "n2 closes it";
       }},
      {archive_failing, [](evidence& e) { e.archiver.failure = "403"; }},
      {archive_old, [](evidence& e) { e.rows[1].archived_ms = 1000, e.rows[1].calendar_ms = 1'000'000; }},
      {link_stopped, [](evidence& e) { e.links.rows[0].is_stopped = true; }},
      {link_never_worked, [](evidence& e) { e.links.rows[0] = {.prefix = "config/"}; }},
      {link_cut_off, [](evidence& e) { e.links.rows[0].mode = client::link_mode::cut_off; }},
      {site_stopped, [](evidence& e) { e.links.sites[0].is_stopped = true; }},
      {site_silent, [](evidence& e) { e.links.sites[0] = {.name = "s1"}; }},
      {standby, [](evidence& e) { e.standby_report.emplace(); }},
      {standby_lagging, [](evidence& e) { e.standby_report = {.as_of_ms = 1, .reported_ms = 1}; }},
      {standby_differs, [](evidence& e) { e.standby_report = {.trouble = kv::standby_trouble::differs}; }},
      {standby_source_restored,
       [](evidence& e) { e.standby_report = {.trouble = kv::standby_trouble::source_restored}; }},
      {no_quorum, [](evidence& e) { e.hotstuff().seats[2].connected = false; }},
      {writes_stalled, [](evidence& e) { e.hotstuff().stalled_ms = 9000; }},
      {not_serving, [](evidence& e) { e.hotstuff() = {.seats = {}, .waits = "this member fetches a snapshot"}; }},
      {change_waits, [](evidence& e) { e.hotstuff().waits = "the next row waits for n3"; }},
      {not_voting, [](evidence& e) { e.hotstuff().seats[2].state = client::voter_state::not_voting; }},
      {member_awaited, [](evidence& e) { e.hotstuff().seats[2].is_awaited = true; }},
      {next_quorum_missing, [](evidence& e) { e.hotstuff().next_total = 3; }},
      {double_vote, [](evidence& e) { e.hotstuff().seats[2].accused = true; }},
      {invalid_messages, [](evidence& e) { e.hotstuff().seats[2].refused = 1; }}};
  return all;
}

std::string project_file(const std::string& path) {
  std::ostringstream all;
  all << std::ifstream(QUORUMD_ROOT "/" + path).rdbuf();
  return all.str();
}

/// The text of each section, by the anchor that a Markdown viewer gives its heading.
std::map<std::string, std::string> sections_of(const std::string& page) {
  std::map<std::string, std::string> all;
  std::istringstream lines(page);
  std::string anchor;
  for (std::string line; std::getline(lines, line); all[anchor] += line + "\n") {
    if (!line.starts_with("## ")) continue;
    anchor.clear();
    for (const unsigned char c : line.substr(3))
      if (c == ' ' || std::isalnum(c) != 0) anchor += c == ' ' ? '-' : static_cast<char>(std::tolower(c));
  }
  return all;
}

} // namespace

TEST_CASE("each code is raised by its cause, and cleared without it") {
  const std::string with_processes = project_file("tests/clients/conditions_test.py");
  for (const kind& k : catalog()) {
    const std::string name(k.name);
    CAPTURE(name);
    if (!causes().contains(k.id)) { // only a whole member has its cause
      CHECK(with_processes.contains("raised(\"" + name + "\""));
      CHECK(with_processes.contains("cleared(\"" + name + "\""));
      continue;
    }
    board b;
    evidence e;
    causes().at(k.id)(e);
    const std::vector<condition> all = e.assess_with(b);
    const auto raised = std::ranges::find(all, name, &condition::code);
    REQUIRE(raised != all.end());
    CHECK_FALSE(raised->title.empty());
    CHECK_FALSE(raised->text.empty());
    CHECK_FALSE(raised->advice.empty());
    CHECK(evidence().assess_with(b).empty());
  }
}

TEST_CASE("each code stands in its section of the manual") {
  auto sections = sections_of(project_file("docs/operating/troubleshooting.md"));
  for (const kind& k : catalog()) {
    const std::string name(k.name);
    CAPTURE(name);
    CHECK(sections[std::string(k.anchor)].contains('`' + name + '`'));
  }
  CHECK(sections.contains(std::string(kind_of({.code = "novel"}).anchor)));
}

TEST_CASE("the alerts name only codes that exist") {
  const std::string rules = project_file("docs/monitoring/alerts.yml");
  std::size_t named = 0;
  for (std::size_t at = rules.find("code"); at != std::string::npos; at = rules.find("code", at + 1)) {
    const std::size_t from = rules.find('"', at) + 1;
    if (from - at > 7) continue; // no selector
    std::istringstream codes(rules.substr(from, rules.find('"', from) - from));
    for (std::string name; std::getline(codes, name, '|'); ++named)
      CHECK_MESSAGE(kind_of({.code = name}).name == name, name);
  }
  CHECK(named > 10);
}

} // namespace quorumd::health
