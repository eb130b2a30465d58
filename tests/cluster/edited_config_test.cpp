#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

// Configuration files that changed after the data directories were created.
namespace quorumd::testing::edited_config_test {
namespace {

void write_config(cluster& c, std::size_t i, const std::vector<std::string>& member_lines) {
  (void)c.write_file(c.node_name(i) + ".yaml", c.config_text(i, member_lines, c.cluster_name()));
}

} // namespace

// The data directory knows the cluster. The member in cluster.join need not even run.
TEST_CASE("a member that began the cluster starts with cluster.join in its file") {
  cluster c("edited_join");
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(100);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  for (std::size_t i = 0; i < c.size(); ++i) REQUIRE(c.stop(i) == 0);
  for (const std::size_t i : {1, 2}) {
    write_config(c, i, {});
    c.start(i);
  }
  c.wait_healthy(1);
  c.start(0);
  c.check_all_hold(words);
}

TEST_CASE("a member with data stays one if its file calls it a witness, and warns") {
  cluster c("edited_witness");
  c.start_all();
  c.wait_all_healthy();
  done(c.anywhere({"member", "update", "n1", "--priority", "60"})); // now the log defines the members
  REQUIRE(c.stop(2) == 0);
  auto lines = c.member_lines();
  lines[2] += " witness";
  write_config(c, 2, lines);
  c.start(2);
  const auto words = make_words(100);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  c.check_all_hold(words);
  REQUIRE(c.logged(2, "n3 is no witness"));
}

// A follower could never catch up, because the leader's stream to it broke at every entry above today's limit for
// requests.
TEST_CASE("lowered limits do not apply to entries in the log") {
  cluster c("edited_limits");
  c.start(0);
  c.start(1);
  c.wait_healthy(0);
  const std::string value(1'500'000, 'x');
  for (const char* key : {"a", "b", "c"}) REQUIRE(c.anywhere({"put", key, "-"}, value).code == 0);
  for (const std::size_t i : {0, 1}) REQUIRE(c.stop(i) == 0);
  const std::vector<std::string> lower{"limits.request_bytes_max=512KiB", "limits.peer_queue_bytes_max=1MiB",
                                       "limits.client_queue_bytes_max=1MiB"};
  for (std::size_t i = 0; i < c.size(); ++i) c.start(i, lower);
  c.check_all_hold({{"a", value}, {"b", value}, {"c", value}});
}

} // namespace quorumd::testing::edited_config_test
