#include "tests/cluster/cluster.hpp"
#include "tests/support/skip.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <sstream>
#include <string>
#include <vector>

// Watches of real clients, while members are killed.
namespace quorumd::testing::watch_test {
namespace {

std::size_t lines_with(const std::string& file, const std::string& part) {
  std::istringstream all(read_file(file));
  std::size_t n = 0;
  for (std::string line; std::getline(all, line);) n += line.contains(part) ? 1 : 0;
  return n;
}

/// Puts j1=v1, j2=v2 and so on, while each member is killed in turn. Returns the number of puts.
std::size_t write_through_kills(cluster& c) {
  std::size_t n = 0;
  const auto write = [&] {
    for (int i = 0; i < 5; ++i) {
      const std::string number = std::to_string(++n);
      done(c.anywhere({"put", "j" + number, "v" + number, "--retry", "--timeout", "20s"}));
    }
  };
  for (std::size_t killed = 0; killed < 3; ++killed) {
    write();
    c.kill(killed);
    write();
    c.start(killed);
    c.wait_healthy(killed);
  }
  return n;
}

} // namespace

// A watch gets every change once and in order, although each member is killed in turn, including the one that serves
// it.
TEST_CASE("watches survive the loss of each member") {
  cluster c("watch_kill");
  c.start_all();
  c.wait_all_healthy();
  const launch ours =
      c.beside("ours", {quorumd_program(), "--endpoint", c.endpoints(), "watch", "j", "--prefix", "--revision", "1"});
  process watching(ours);
  const std::size_t n = write_through_kills(c);
  CHECK(eventually([&] { return lines_with(ours.output, "put\t") == n; }, seconds(30)));
  std::istringstream all(read_file(ours.output));
  std::string seen;
  for (std::string line; std::getline(all, line);) seen += line.substr(line.find('\t') + 1) + "\n";
  std::string expected;
  for (std::size_t i = 1; i <= n; ++i) expected += "put\tj" + std::to_string(i) + "\tv" + std::to_string(i) + "\n";
  CHECK(seen == expected);
  watching.signal(SIGINT);
  CHECK(watching.wait(seconds(10)) == 128 + SIGINT);
}

TEST_CASE("etcdctl's watches survive the loss of each member") {
  if (skips_without("/usr/bin/etcdctl")) return;
  cluster c("watch_kill_etcdctl");
  c.start_all();
  c.wait_all_healthy();
  launch theirs =
      c.beside("theirs", {"/usr/bin/etcdctl", "--endpoints", c.endpoints(), "watch", "j", "--prefix", "--rev", "1"});
  theirs.environment = {"ETCDCTL_API=3"};
  const process watching(theirs);
  const std::size_t n = write_through_kills(c);
  INFO(read_file(theirs.errors));
  CHECK(eventually([&] { return lines_with(theirs.output, "PUT") == n; }, seconds(30)));
  std::string expected;
  for (std::size_t i = 1; i <= n; ++i) expected += "PUT\nj" + std::to_string(i) + "\nv" + std::to_string(i) + "\n";
  CHECK(read_file(theirs.output) == expected);
}

TEST_CASE("a watch runs a command for each change, and reports compacted revisions") {
  cluster c("watch_command", {.nodes = 1});
  c.start_all();
  c.wait_all_healthy();
  done(c.at(0, {"put", "k", "a b"}));
  done(c.at(0, {"put", "k", "c"}));
  const std::string told = R"(echo "$QUORUMD_WATCH_REVISION $QUORUMD_WATCH_EVENT $QUORUMD_WATCH_KEY )"
                           R"($QUORUMD_WATCH_VALUE $QUORUMD_WATCH_PREV"; [ $QUORUMD_WATCH_REVISION = 2 ] || exit 7)";
  const auto watched_by = [&](const std::vector<std::string>& command) {
    std::vector<std::string> words{"watch", "--endpoint", c.endpoint(0), "k", "--revision", "2", "--prev-kv", "--"};
    words.insert(words.end(), command.begin(), command.end());
    return c.run(words);
  };
  const command_result ran = watched_by({"sh", "-c", told});
  CHECK(ran.output == "2 put k a b \n3 put k c a b\n");
  CHECK(ran.code == 7);
  CHECK(watched_by({"/no/such/program"}).code == 64);
  done(c.at(0, {"compact", "3"}));
  const command_result gone = c.at(0, {"watch", "k", "--revision", "2"});
  CHECK(gone.code == 2);
  CHECK(gone.errors.contains("continue with --revision 3"));
}

} // namespace quorumd::testing::watch_test
