#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

// On one member's disk, a byte of an old entry changes. The other members still have the entry.
namespace quorumd::testing::log_repair_test {
namespace {

const std::string marker = "a value that is found again";

/// Changes a byte of this value in the member's log, like a failing disk.
void decay(cluster& c, std::size_t i) {
  for (const auto& e : std::filesystem::directory_iterator(c.data(i) + "/wal")) {
    const std::size_t at = read_file(e.path()).find(marker);
    if (at == std::string::npos) continue;
    std::fstream file(e.path(), std::ios::binary | std::ios::in | std::ios::out);
    file.seekp(static_cast<std::streamoff>(at));
    file.put('A');
    REQUIRE(file.flush().good());
    return;
  }
  FAIL("the value is not in the log of " << c.node_name(i));
}

/// Writes the value between others. Each import creates its own batches.
std::vector<word> write_marked(cluster& c) {
  auto words = make_words(2000);
  done(c.anywhere({"import", "-"}, to_lines(words, 0, 1000)));
  done(c.anywhere({"put", "marked", marker}));
  done(c.anywhere({"import", "-"}, to_lines(words, 1000)));
  words.push_back({"marked", marker});
  return words;
}

} // namespace

// The member waits for another one and gets the entry from it. The next start finds no damage.
TEST_CASE("a damaged entry of the log is repaired by another member") {
  cluster c("log_repaired", {.nodes = 3});
  c.start_all();
  c.wait_all_healthy();
  const auto words = write_marked(c);
  c.check_all_hold(words);
  for (std::size_t i = 0; i < 3; ++i) REQUIRE(c.stop(i) == 0);
  decay(c, 0);
  const command_result looked = c.run({"inspect", "wal", c.data(0)});
  REQUIRE(looked.code == 71);
  REQUIRE(looked.output.contains("the payload of an entry is damaged"));

  c.start(0);
  REQUIRE(c.logged_within(0, "Getting the damaged entries from the other members", seconds(10)));
  REQUIRE_FALSE(c.status(0).has_value());
  c.start(1); // alone it cannot lead, but it has the entry
  REQUIRE(c.logged_within(0, "restored entry ", seconds(20)));
  REQUIRE(c.logged(0, " from n2"));
  c.start(2);
  c.check_all_hold(words);
  REQUIRE(c.stop(0) == 0);
  REQUIRE(c.run({"inspect", "wal", c.data(0)}).code == 0);
  c.start(0);
  c.check_all_hold(words);
}

// The witness has the entry's index but not its content. The member waits for one that has it.
TEST_CASE("a damaged entry does not come from a witness") {
  cluster c("log_witness", {.nodes = 3, .witnesses = 1});
  c.start_all();
  c.wait_healthy(0);
  (void)write_marked(c);
  REQUIRE(eventually([&] { return c.status(0)->applied == c.status(1)->applied; }, seconds(20)));
  for (std::size_t i = 0; i < 3; ++i) REQUIRE(c.stop(i) == 0);
  decay(c, 0);
  c.start(0);
  c.start(2);
  REQUIRE(c.logged_within(0, "Getting the damaged entries from the other members", seconds(10)));
  c.start(1);
  REQUIRE(c.logged_within(0, "restored entry ", seconds(30)));
  REQUIRE(c.logged(0, " from n2"));
  c.wait_healthy(0);
  REQUIRE(c.at(0, {"get", "marked", "--stale", "--print-value-only"}).output == marker + "\n");
}

// Without other members, it says what is damaged and what to do.
TEST_CASE("a damaged entry prevents the start if there are no other members") {
  cluster c("log_refused", {.nodes = 1});
  c.start_all();
  c.wait_all_healthy();
  (void)write_marked(c);
  REQUIRE(c.stop(0) == 0);
  decay(c, 0);
  c.start(0);
  REQUIRE(c.node(0).wait(seconds(20)) == 71);
  REQUIRE(c.logged(0, "/wal/"));
  REQUIRE(c.logged(0, ".log: corrupt (offset "));
  REQUIRE(c.logged(0, ", index "));
  REQUIRE(c.logged(0, "treat this member as lost"));
}

// The others have removed the entry from their logs. A snapshot that includes it replaces it.
TEST_CASE("a damaged entry that left the other logs is covered by a snapshot") {
  cluster c("log_covered",
            {.nodes = 3,
             .set = {"storage.segment_bytes=1MiB", "storage.reserve_bytes=8MiB", "limits.request_bytes_max=256KiB",
                     "storage.snapshot_every_entries=3000", "storage.trailing_entries=0"}});
  c.start_all();
  c.wait_all_healthy();
  auto words = write_marked(c);
  c.check_all_hold(words);
  const std::size_t victim = c.follower();
  REQUIRE(c.stop(victim) == 0);
  REQUIRE_FALSE(c.logged(victim, "snapshot taken at index"));
  const auto more = make_words(20'000, words.size());
  done(c.anywhere({"import", "-"}, to_lines(more)));
  words.insert(words.end(), more.begin(), more.end());
  for (std::size_t i = 0; i < 3; ++i)
    if (i != victim) REQUIRE(c.logged_within(i, "snapshot taken at index", seconds(20)));
  decay(c, victim);
  c.start(victim);
  REQUIRE(c.logged_within(victim, "no member that is reached gives entry ", seconds(20)));
  REQUIRE(c.logged_within(victim, "received a snapshot in place of the damaged or missing one", seconds(20)));
  c.check_all_hold(words);
}

// A running member reads the entry for a follower. It sends nothing of it and stops. Its next start repairs it.
TEST_CASE("a restart repairs a member that finds a damaged entry while it runs") {
  cluster c("log_decayed", {.nodes = 3});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t away = c.follower();
  REQUIRE(c.stop(away) == 0);
  const auto words = write_marked(c);
  for (std::size_t i = 0; i < 3; ++i) // removes the entry from memory, so that it is read from the disk
    if (i != away) {
      REQUIRE(c.stop(i) == 0);
      c.start(i);
      c.wait_healthy(i);
    }
  const std::size_t leader = c.wait_leader();
  decay(c, leader);
  c.start(away);
  REQUIRE(c.node(leader).wait(seconds(20)) == 74);
  REQUIRE(c.logged(leader, "The next start repairs it with a copy from another member"));
  c.start(leader);
  REQUIRE(c.logged_within(leader, "restored entry ", seconds(20)));
  c.check_all_hold(words);
}

} // namespace quorumd::testing::log_repair_test
