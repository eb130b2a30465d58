#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <string>
#include <vector>

// This build after and together with the last release, which QUORUMD_OLD_PROGRAM names ('./dev upgrade' builds it).
// Acknowledged data survives, whichever of them leads.
namespace quorumd::testing::upgrade_test {
namespace {

std::string old_program() {
  const char* named = std::getenv("QUORUMD_OLD_PROGRAM");
  return named == nullptr ? "" : named;
}

doctest::skip needs_old_program() {
  return doctest::skip(old_program().empty());
}

void make_leader(cluster& c, std::size_t i) {
  REQUIRE(eventually([&] { return c.at(i, {"leader", "transfer", c.node_name(i)}).code == 0; }, seconds(20)));
}

void restart_with(cluster& c, std::size_t i, const std::string& program, const std::vector<std::string>& set = {}) {
  REQUIRE(c.stop(i) == 0);
  c.run_program(i, program);
  c.start(i, set);
  c.wait_healthy(i);
}

} // namespace

// 0.8.0 raises each level at its first use, and this build raises them when it begins to lead.
TEST_CASE("features begin in a mixed cluster, whichever version leads first" * needs_old_program()) {
  for (const std::size_t upgraded : {0U, 2U}) {
    CAPTURE(upgraded);
    cluster c("upgrade_levels");
    for (std::size_t i = 0; i < c.size(); ++i) c.run_program(i, old_program());
    c.start_all();
    c.wait_all_healthy();
    make_leader(c, 0);
    restart_with(c, upgraded, quorumd_program());
    make_leader(c, 0);
    done(c.at(2, {"put", "leased", "1", "--ttl", "1h"}));
    done(c.at(2, {"settings", "history.keep_for=1h"}));
    done(c.at(2, {"user", "add", "ann:secret"}));
    make_leader(c, 2);
    done(c.at(0, {"put", "key", "1", "--retry"}));
    REQUIRE(eventually([&] { return c.anywhere({"status", "--verify"}).code == 0; }, seconds(20)));
  }
}

// Such a member hides the feature of packed snapshots, but reads them.
TEST_CASE("a member of 0.8.0 with plain snapshots installs a packed one" * needs_old_program()) {
  const std::vector<std::string> plain{"storage.snapshot_format=plain"};
  cluster c("upgrade_plain", {.set = {"storage.snapshot_every_entries=700", "storage.trailing_entries=10"}});
  c.run_program(2, old_program());
  c.start(0);
  c.start(1);
  c.start(2, plain);
  c.wait_all_healthy();
  REQUIRE(c.stop(2) == 0);
  const auto words = make_words(4000);
  for (std::size_t from = 0; from < words.size(); from += 2000) {
    done(c.at(0, {"import", "-"}, to_lines(words, from, from + 2000)));
    for (const std::size_t i : {0U, 1U}) done(c.at(i, {"snapshot", "save", "-"}));
  }
  c.start(2, plain);
  REQUIRE(c.logged_within(2, "snapshot installed", seconds(30)));
  make_leader(c, 2);
  c.check_all_hold(words);
  restart_with(c, 2, quorumd_program(), plain);
  c.check_all_hold(words);
}

TEST_CASE("a cluster is upgraded node by node under load, and back" * needs_old_program()) {
  const std::string old = old_program();
  cluster c("upgrade_rolling");
  for (std::size_t i = 0; i < c.size(); ++i) c.run_program(i, old);
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(20'000);
  import_run load(c);
  load.feed(words, 0, 4000);
  for (std::size_t i = 0; i < c.size(); ++i) {
    restart_with(c, i, quorumd_program());
    load.feed(words, 4000 + 4000 * i, 8000 + 4000 * i);
    done(c.at(i, {"snapshot", "save", c.folder() + "/mixed.snap", "--force"}));
  }
  restart_with(c, 1, old);
  load.feed(words, 16'000, 20'000);
  load.finish(words.size());
  restart_with(c, 1, quorumd_program());
  c.check_all_hold(words);
}

// All members are killed under load, or stopped, and start with this build.
TEST_CASE("a cluster that is upgraded as a whole keeps all acknowledged data" * needs_old_program()) {
  const std::string old = old_program();
  for (const bool killed : {false, true}) {
    CAPTURE(killed);
    cluster c("upgrade_whole", {.set = {"storage.snapshot_every_entries=700"}});
    for (std::size_t i = 0; i < c.size(); ++i) c.run_program(i, old);
    c.start_all();
    c.wait_all_healthy();
    const auto words = make_words(8000);
    const std::vector<std::string> import{old, "--endpoint", c.endpoints(), "import", "-"};
    REQUIRE(c.run_other(import, to_lines(words, 0, 4000)).code == 0);
    c.kill(2); // the others take snapshots meanwhile
    REQUIRE(c.run_other(import, to_lines(words, 4000, 8000)).code == 0);
    c.start(2);
    if (killed) {
      c.kill_all();
    } else {
      for (std::size_t i = 0; i < c.size(); ++i) REQUIRE(c.stop(i) == 0);
    }
    for (std::size_t i = 0; i < c.size(); ++i) c.run_program(i, quorumd_program());
    c.start_all();
    c.check_all_hold(words);
    REQUIRE(c.anywhere({"status", "--verify"}).code == 0);
  }
}

} // namespace quorumd::testing::upgrade_test
