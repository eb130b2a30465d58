#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

// Two machines with data, and a third one that only votes.
namespace quorumd::testing::witness_test {
namespace {

namespace fs = std::filesystem;

/// Whether a file in the node's data directory contains these bytes.
bool holds(cluster& c, std::size_t i, const std::string& bytes) {
  for (const auto& f : fs::recursive_directory_iterator(c.data(i))) {
    if (!f.is_regular_file()) continue;
    if (read_file(f.path()).contains(bytes)) return true;
  }
  return false;
}

const std::vector<std::string> short_logs{"storage.snapshot_every_entries=100", "storage.trailing_entries=0"};

std::string lines_of(const std::vector<word>& words, std::ptrdiff_t from, std::ptrdiff_t to) {
  return to_lines({words.begin() + from, words.begin() + to});
}

} // namespace

TEST_CASE("a start removes the unfinished snapshot for a witness that a crash has left") {
  cluster c("witness-unfinished", {.nodes = 1});
  c.start(0);
  c.wait_healthy(0);
  c.kill(0);
  const fs::path folder = fs::path(c.data(0)) / "snapshots/witness";
  fs::create_directories(folder);
  std::ofstream(folder / "0000000000000001-0000000000000029-0000000000000002.tmp") << "a part";
  REQUIRE_FALSE(fs::is_empty(folder));
  c.start(0);
  c.wait_healthy(0);
  CHECK(fs::is_empty(folder));
}

TEST_CASE("two members with data and a witness survive the loss of any one") {
  cluster c("witness", {.nodes = 2, .spares = 1});
  for (std::size_t i = 0; i < 3; ++i) c.start(i, short_logs);
  c.wait_healthy(0);
  const auto words = make_words(600);
  done(c.at(0, {"import", "-"}, lines_of(words, 0, 200)));
  const std::string third = c.node_name(2) + "=" + c.peer_place(2).ip + ":" + std::to_string(c.peer_place(2).port);
  done(c.at(0, {"member", "add", third, "--witness"})); // it gets a snapshot, because the log begins later
  REQUIRE(c.at(0, {"member", "list"}).output.contains("n3    witness"));
  c.wait_healthy(2);

  // The witness serves clients through the others. It never leads, and cannot be the last member.
  REQUIRE(c.at(2, {"get", words[0].key, "--print-value-only"}).output == words[0].value + "\n");
  done(c.at(2, {"put", "by", "the witness"}));
  REQUIRE(c.at(0, {"leader", "transfer", "n3"}).code != 0);
  const command_result alone = c.at(0, {"member", "remove", "n1", "n2", "--force"});
  REQUIRE(alone.code != 0);
  REQUIRE(alone.errors.contains("only witnesses"));
  REQUIRE(c.at(0, {"status"}).output.contains("witness"));
  const command_result verified = c.at(0, {"status", "--verify"});
  REQUIRE_MESSAGE(verified.code == 0, verified.output << verified.errors);
  REQUIRE((verified.output + verified.errors).contains("n1 and n2 are equal"));

  std::size_t leader = c.wait_leader();
  REQUIRE(leader != 2);
  c.kill(1 - leader); // the other member with data
  done(c.at(leader, {"import", "-"}, lines_of(words, 200, 300)));
  c.start(1 - leader, short_logs);
  c.wait_healthy(1 - leader);
  REQUIRE(eventually([&] { return c.status(1 - leader)->applied == c.status(leader)->applied; }, seconds(20)));
  c.kill(leader);
  leader = c.wait_leader(seconds(20), leader);
  REQUIRE(leader != 2);
  done(c.at(leader, {"import", "-"}, lines_of(words, 300, 400)));
  c.start(1 - leader, short_logs);
  c.kill(2); // and returns after the others have taken a snapshot
  done(c.at(leader, {"import", "-"}, lines_of(words, 400, 600)));
  c.start(2, short_logs);
  c.wait_healthy(2);
  REQUIRE(eventually([&] { return c.status(2)->applied == c.status(leader)->applied; }, seconds(20)));
  REQUIRE(c.status(2)->keys == 0);
  for (const std::size_t i : {std::size_t{0}, std::size_t{1}}) {
    const std::string all = c.at(i, {"export"}).output;
    for (const word& w : words) REQUIRE(all.contains(w.key + "\t" + w.value + "\n"));
  }

  c.kill(2);
  REQUIRE(holds(c, 0, words[599].key));
  for (const word& w : {words[0], words[299], words[399], words[599]}) REQUIRE_FALSE(holds(c, 2, w.key));
  const command_result survivor = c.run({"recover", "--data-dir", c.data(2), "--force-new-cluster"});
  REQUIRE(survivor.code != 0);
  REQUIRE(survivor.errors.contains("n3 is a witness"));
}

// No member is ever added. Only the configuration files name the witness, until the log does too.
TEST_CASE("a new cluster can have a witness") {
  cluster c("witness_first", {.nodes = 3, .witnesses = 1});
  for (std::size_t i = 0; i < 3; ++i) c.start(i, short_logs);
  c.wait_all_healthy();
  REQUIRE(c.at(0, {"member", "list"}).output.contains("n3    witness"));
  REQUIRE(c.at(1, {"status"}).output.contains("witness"));
  const auto words = make_words(600);
  done(c.at(2, {"import", "-"}, lines_of(words, 0, 100)));

  std::size_t leader = c.wait_leader();
  for (const std::ptrdiff_t from : {100, 200}) { // each of the two members with data is lost once
    REQUIRE(leader != 2);
    const std::size_t lost = leader;
    c.kill(lost);
    leader = c.wait_leader(seconds(20), lost);
    done(c.at(leader, {"import", "-"}, lines_of(words, from, from + 100)));
    c.start(lost, short_logs);
    c.wait_healthy(lost);
    REQUIRE(eventually([&] { return c.status(lost)->applied == c.status(leader)->applied; }, seconds(20)));
  }
  c.kill(2); // and returns after the others have taken a snapshot
  done(c.at(leader, {"import", "-"}, lines_of(words, 300, 500)));
  const command_result survivor = c.run({"recover", "--data-dir", c.data(2), "--force-new-cluster"});
  REQUIRE(survivor.code != 0);
  REQUIRE(survivor.errors.contains("n3 is a witness"));

  // At first, a configuration file that differs is refused. Later it has no effect on the members.
  const std::string own_file = read_file(c.config(2));
  std::string changed = own_file;
  changed.erase(changed.find(" witness\n"), std::string(" witness").size());
  c.write_file("n3.yaml", changed);
  c.start(2, short_logs);
  REQUIRE(c.node(2).wait(seconds(20)) == 70);
  REQUIRE(c.logged(2, "began with other members, or other witnesses"));
  c.write_file("n3.yaml", own_file);
  c.start(2, short_logs);
  c.wait_healthy(2);
  done(c.at(0, {"member", "update", "n1", "--priority", "60"}));
  REQUIRE(eventually([&] { return c.status(2)->applied == c.status(leader)->applied; }, seconds(20)));
  c.kill(2);
  c.write_file("n3.yaml", changed);
  c.start(2, short_logs);
  c.wait_healthy(2);
  REQUIRE(c.logged(2, "differs from the members of the running cluster: n3 is a witness"));
  done(c.at(2, {"import", "-"}, lines_of(words, 500, 600)));
  REQUIRE(c.status(2)->keys == 0);
  REQUIRE(c.at(1, {"member", "list"}).output.contains("n3    witness"));

  c.kill_all();
  REQUIRE(holds(c, 0, words[599].key));
  for (const word& w : {words[0], words[299], words[499], words[599]}) REQUIRE_FALSE(holds(c, 2, w.key));
  done(c.run({"recover", "--data-dir", c.data(1), "--force-new-cluster"}));
  c.start(1);
  c.wait_healthy(1);
  const std::string all = c.at(1, {"export"}).output;
  for (const word& w : words) REQUIRE(all.contains(w.key + "\t" + w.value + "\n"));
}

} // namespace quorumd::testing::witness_test
