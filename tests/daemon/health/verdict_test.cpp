#include "daemon/health/alarms.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/health/member_conditions.hpp"
#include "tests/daemon/health/sound_cluster.hpp"

#include <doctest/doctest.h>

namespace quorumd::health {
namespace {

std::vector<std::string> titles_in(status_rows rows) {
  std::vector<std::string> out;
  for (const condition& c : assess(rows)) out.push_back(c.title);
  return out;
}

} // namespace

TEST_CASE("conditions say what to do, the worst first") {
  std::vector<client::status_row> rows = sound_cluster(3);
  CHECK(titles_in(rows).empty());
  rows[2].error = "unreachable";
  REQUIRE(titles_in(rows) == std::vector<std::string>{"n3 does not answer"});
  CHECK(assess(rows)[0].text.contains("survives no further failure"));
  CHECK(assess(rows)[0].commands.back() == "quorumd member replace n3=HOST:PORT");
  rows[0].error = "unreachable";
  const auto lost = assess(rows);
  CHECK(lost[0].title == "No leader");
  CHECK(lost[0].how == severity::stops);
  CHECK(lost[0].text.contains("1 of 3 voters answers, and a leader needs 2"));
  rows[0].error.clear();
  rows[1].corrupt = "its hash differs at index 7";
  CHECK(titles_in(rows) == std::vector<std::string>{"n2 is corrupt", "n3 does not answer"});
}

TEST_CASE("the verdict does not count on a voter that lags") {
  std::vector<client::status_row> rows = sound_cluster(3);
  for (client::status_row& r : rows) r.commit = log_index(r.name == "n3" ? 10 : 30);
  rows[1].earlier_commit = log_index(20); // the leader has just started
  CHECK(verdict_of(rows).starts_with("degraded: n3 lags."));
  CHECK(verdict_of(rows).ends_with("cannot lose a voter"));
  SUBCASE("it is a learner") {
    rows[2].learner = true;
    CHECK(verdict_of(rows).starts_with("healthy"));
  }
  SUBCASE("the leader commits with a witness") {
    rows[0].sole_copy = rows[1].witness = true;
    CHECK(titles_in(rows) == std::vector<std::string>{"Only n1 has the newest writes", "n3 lags"});
  }
  SUBCASE("a partition is the cause") {
    rows[0].unreached = {node_id(3)};
    rows[2].unreached = {node_id(1)};
    CHECK(titles_in(rows) == std::vector<std::string>{"n1 and n3 cannot reach each other"});
  }
  SUBCASE("the other follower is down") {
    std::swap(rows[0].earlier_commit, rows[1].earlier_commit);
    rows[1].error = "unreachable";
    CHECK(verdict_of(rows).starts_with(
        "unavailable: n3 lags. Writes wait until it has caught up. 2 of 3 voters answer."));
    CHECK(assess(rows).back().text == "unreachable.");
  }
  SUBCASE("it is full, and the other follower is down") {
    std::swap(rows[0].earlier_commit, rows[1].earlier_commit);
    rows[1].error = "unreachable";
    rows[2].accepting = false;
    CHECK(verdict_of(rows).starts_with("unavailable: n3 lags."));
    CHECK(assess(rows).front().advice.starts_with("Free space"));
  }
  SUBCASE("the other follower is cut off from the leader") {
    rows[0].unreached = {node_id(2)};
    rows[1].unreached = {node_id(1)};
    CHECK(verdict_of(rows).starts_with("unavailable: n3 lags."));
    CHECK(verdict_of(rows).ends_with("links to the leader, and their disks."));
  }
  SUBCASE("it lags only in a further group") {
    rows[1].earlier_commit = {};
    for (client::status_row& r : rows)
      r.further = {
          {.leader = node_id(1), .term = term(1), .commit = r.commit, .applied = r.commit, .ready = r.name != "n3"}};
    rows[0].further[0].earlier_commit = log_index(20);
    CHECK(verdict_of(rows).starts_with("degraded: n3 lags in a group."));
    rows[2].witness = rows[2].further[0].ready = true; // a witness is always ready
    CHECK(verdict_of(rows).starts_with("degraded: n3 lags."));
    rows[1].error = "unreachable";
    CHECK(verdict_of(rows).starts_with("unavailable: n3 lags."));
  }
}

TEST_CASE("the verdict names the worst problem, and the failures that the cluster survives") {
  std::vector<client::status_row> rows = sound_cluster(5);
  rows[4].certificate_days = 29;
  CHECK(verdict_of(rows) == "healthy: the cluster survives the loss of 2 voters");
  auto three = std::vector(rows.begin(), rows.begin() + 3);
  three[1].unreached = {node_id(3)};
  CHECK(verdict_of(three).starts_with("healthy")); // n3 has just started
  SUBCASE("two followers cannot reach each other") {
    three[2].unreached = {node_id(2)};
    CHECK(verdict_of(three).starts_with("degraded: n2 and n3 cannot reach each other."));
  }
  SUBCASE("a disk is full") {
    three[2].accepting = false;
  }
  SUBCASE("the leader commits with a witness") {
    three[0].sole_copy = three[2].witness = true;
    CHECK(verdict_of(three).starts_with("degraded: Only n1 has the newest writes."));
  }
  CHECK(verdict_of(three).ends_with("cannot lose a voter"));
  CHECK(titles_in(rows) == std::vector<std::string>{"Certificates expire soon"});
  rows[4].certificate_days = 0;
  CHECK(verdict_of(rows).starts_with("degraded: The certificate of n5 expires within a day"));
  rows[4].certificate_days = 30;
  CHECK(titles_in(rows).empty());
  for (const std::size_t i : {2U, 3U, 4U}) rows[i].witness = true;
  CHECK(verdict_of(rows).ends_with("the loss of 1 voter")); // two members hold data
  rows[4].error = "unreachable";
  CHECK(verdict_of(rows) == "degraded: n5 does not answer. Start the member. If its machine or data is lost, replace "
                            "it. The cluster now survives the loss of 1 voter");
  rows[1].corrupt = "its hash differs";
  CHECK(verdict_of(rows).starts_with("degraded: n2 is corrupt, and 1 further problem."));
  CHECK(verdict_of(rows).ends_with("cannot lose a voter"));
  rows[2].error = rows[3].error = "unreachable"; // the leader has not stepped down yet
  CHECK(verdict_of(rows, "n2").starts_with("degraded"));
  CHECK(
      verdict_of(rows, "n1").starts_with("unavailable: No leader. Writes and linearizable reads wait. 2 of 5 voters"));
  rows[1].certificate_days = 0;
  CHECK(verdict_of(rows, "n1").contains("'quorumd cert renew'. Otherwise: This is one"));
  rows.resize(3);
  rows[0].error = "unreachable";
  rows[1].certificate_days = -1;
  rows[2].error.clear();
  CHECK(verdict_of(rows).contains("The witness may know of writes"));
}

TEST_CASE("a condition of a later version counts, and only operators see its text") {
  std::vector<client::status_row> rows = sound_cluster(3);
  for (client::status_row& r : rows)
    r.reported = {{.code = "novel", .how = severity::threatens, .subject = "s", .title = "New", .text = r.name + "."}};
  std::vector<condition> all = assess(rows, "n2");
  REQUIRE(all.size() == 1);
  CHECK(all[0].text == "n2.");
  CHECK(verdict_of(rows).starts_with("degraded: New."));
  conceal(all, audience::monitors);
  CHECK_FALSE(is_healthy(all));
  CHECK(all[0].subject.empty());
  CHECK(all[0].text.find("n2") == std::string::npos);
}

TEST_CASE("a member's own conditions decide its readiness and its alarms") {
  client::status_row own = sound_cluster(1).front();
  own.further = {{.leader = node_id(2), .ready = true}};
  own.accepting = false;
  CHECK_FALSE(unreadiness_of(own)); // it still serves reads and deletions
  REQUIRE(alarms_of(own, {}).size() == 1);
  CHECK(name_of(alarms_of(own, {})[0].what) == "NOSPACE");
  own.further[0].ready = false;
  CHECK(unreadiness_of(own).value().text == "It is catching up with group 2.");
  own.further[0].corrupt = "its hash differs";
  CHECK(is(unreadiness_of(own).value(), code::corrupt));
  CHECK(alarms_of(own, {}).back().reason == "in group 2, its hash differs");
}

TEST_CASE("a status keeps the most severe conditions within its bound") {
  client::status_row row = sound_cluster(1).front();
  const std::string large(2 * client::condition_text_max, 'x');
  row.reported.assign(2 * client::conditions_max, {.code = "novel", .text = large, .commands = {"a", "b"}});
  row.reported.front() = {.code = "first", .how = severity::stops, .member = "n1", .advice = "Act.", .since_ms = 7};
  const client::status_row read = client::decode_status(client::encode_status(row)).value();
  REQUIRE(read.reported.size() > 1);
  CHECK(read.reported.size() < 10);
  CHECK(read.reported.front() == row.reported.front());
  CHECK(read.reported.back().text.size() == client::condition_text_max);
  CHECK_FALSE(read.assessed);
  row.reported.clear();
  row.assessed.emplace();
  CHECK(client::decode_status(client::encode_status(row)).value() == row);
}

} // namespace quorumd::health
