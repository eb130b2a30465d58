#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <yaml-cpp/yaml.h>

#include <string>

// Clients' sessions in the command line.
namespace quorumd::testing::sessions_test {
// One leader after the other is killed during puts. Every put is acknowledged, even if its outcome was unknown for a
// while, and took effect once: the key's version equals their number.
TEST_CASE("a repeated put takes effect once") {
  cluster c("sessions_once");
  c.start_all();
  c.wait_leader();
  const std::string stop = c.folder() + "/stop";
  const std::string script = "i=0; while [ ! -e '" + stop + "' ]; do i=$((i+1)); '" + quorumd_program() +
                             "' put counter $i --retry --timeout 20s --endpoint '" + c.endpoints() +
                             "' > /dev/null || exit 1; done; echo $i";
  launch l;
  l.arguments = {"/bin/sh", "-c", script};
  l.output = c.folder() + "/puts.out";
  l.errors = c.folder() + "/puts.err";
  process run(l);
  for (int kills = 0; kills < 4; ++kills) {
    const std::size_t leader = c.wait_leader();
    const auto before = c.status(leader);
    REQUIRE(before.has_value());
    REQUIRE(eventually(
        [&] {
          const auto now = c.status(leader);
          return now && now->revision > before->revision + 20;
        },
        seconds(30)));
    c.kill(leader);
    c.start(leader);
    c.wait_healthy(leader);
  }
  c.write_file("stop", "");
  const auto code = run.wait(seconds(60));
  REQUIRE_MESSAGE(code == 0, read_file(l.errors));
  const int puts = std::stoi(read_file(l.output));
  REQUIRE(puts > 80);
  const YAML::Node found = YAML::Load(done(c.anywhere({"get", "counter", "-w", "json"})).output);
  CHECK(found["kvs"][0]["value"].as<int>() == puts);
  CHECK(found["kvs"][0]["version"].as<int>() == puts);
  done(c.anywhere({"status", "--verify"}));
}

TEST_CASE("sessions begin although a member has never started") {
  cluster c("sessions_begin");
  c.start(0);
  c.start(1);
  c.wait_leader();
  done(c.at(0, {"put", "key", "1", "--retry"}));
  CHECK(done(c.at(0, {"import", "-"}, "a\t1\nb\t2\n")).output == "acknowledged 2\n");

  c.start(2);
  c.wait_healthy(2);
  CHECK(done(c.at(2, {"put", "key", "2", "--retry", "--prev-kv"})).output == "OK\nkey\t1\n");
  CHECK(done(c.at(1, {"del", "key", "--retry", "--prev-kv"})).output == "1\nkey\t2\n");
  CHECK(done(c.at(0, {"txn", "--retry"}, "create('lock') = '0'\n\nput lock me\n")).output == "SUCCESS\n\nOK\n");

  REQUIRE(c.stop(2) == 0);
  c.kill(0);
  c.kill(1);
  c.start(0);
  c.start(1);
  c.wait_leader();
  const command_result later = done(c.at(0, {"import", "-"}, "a\t3\n"));
  CHECK(later.output == "acknowledged 1\n");
  CHECK(later.errors.empty());
}

} // namespace quorumd::testing::sessions_test
