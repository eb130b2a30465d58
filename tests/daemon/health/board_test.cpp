#include "daemon/health/board.hpp"
#include "daemon/node/control/members/joining.hpp"
#include "daemon/node/keyspace/upkeep/feature_reports.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace quorumd::health {

using namespace std::chrono_literals;

TEST_CASE("a condition keeps its start, and only one that lasts is logged") {
  board b;
  const condition down{.code = name_of(code::member_unreachable), .member = "n3"};
  const condition election{.code = name_of(code::no_leader)};
  CHECK(b.observe({down, election}, 1000).raised.empty());
  const board::changes second = b.observe({down}, 7000);
  REQUIRE(second.raised.size() == 1);
  CHECK(second.raised[0].since_ms == 1000);
  CHECK(second.cleared.empty());
  CHECK(b.observe({down}, 13'000).raised.empty());
  std::vector<condition> asked{down, election};
  b.date(asked, 14'000);
  CHECK(asked[0].since_ms == 1000);
  CHECK(asked[1].since_ms == 14'000);
  CHECK(b.observe({}, 19'000).cleared.size() == 1);
  CHECK(b.observed().empty());
}

TEST_CASE("a condition goes on when it covers a second subject, and is logged again when it gets worse") {
  board b;
  condition c{.code = name_of(code::link_stopped), .subject = "a/"};
  b.observe({c}, 1000);
  b.observe({c}, 2000);
  c.subject.clear();
  const board::changes second = b.observe({c}, 3000);
  CHECK((second.raised.empty() && second.cleared.empty()));
  c.how = severity::stops;
  CHECK(b.observe({c}, 4000).raised.at(0).since_ms == 1000);
}

TEST_CASE("an archiver's failure ends with its silence or its successor, but not with another archiver's work") {
  board b;
  const coro::time_point now;
  node::post_archiver(b, {.reader = 1, .failure = "403\nforged"}, now);
  node::post_archiver(b, {.reader = 2, .archived_ms = 5}, now);
  REQUIRE(b.reported(now).size() == 1);
  CHECK(b.reported(now)[0].text == "It says: 403\\x0aforged.");
  CHECK(b.reported(now + 6min).empty());
  node::post_archiver(b, {.reader = 3, .archived_ms = 5, .has_begun_to_work = true}, now);
  CHECK(b.reported(now).empty());
}

TEST_CASE("archivers that come and go do not displace a feature's condition") {
  board b;
  node::post_full_tenants(b, group_id(1), 1, {"t"});
  for (std::uint64_t reader = 0; reader != 2 * board::sources_max; ++reader)
    node::post_archiver(b, {.reader = reader, .failure = "403"}, {});
  CHECK(b.reported({}).size() == 2);
}

TEST_CASE("a new member awaits its vote until every group has applied it") {
  const node_id self(3);
  const std::vector<node_id> old{node_id(1), node_id(2)};
  const std::vector<node_id> all{node_id(1), node_id(2), self};
  node::roster learner{.index = log_index(5), .members = {old, {}, {self}}, .records = {}};
  learner.records[self].promotes = true;
  node::roster joint{.index = log_index(6), .members = {all, old, {}}, .records = learner.records};
  joint.records[self].promotes = false;
  const node::roster voter{.index = log_index(7), .members = {all, {}, {}}, .records = joint.records};
  CHECK(node::awaits_vote(self, learner, learner, {}));
  CHECK(node::awaits_vote(self, joint, learner, {}));
  CHECK(node::awaits_vote(self, voter, joint, {}));
  CHECK_FALSE(node::awaits_vote(self, voter, voter, {}));
  node::group_board::standings further;
  further[group_id(2)].voters = old;
  CHECK(node::awaits_vote(self, voter, voter, further));
  further[group_id(2)].voters = all;
  CHECK_FALSE(node::awaits_vote(self, voter, voter, further));
  CHECK_FALSE(node::awaits_vote(node_id(1), voter, joint, {}));
  learner.records[self].promotes = false; // a read replica
  CHECK_FALSE(node::awaits_vote(self, learner, learner, {}));
}

} // namespace quorumd::health
