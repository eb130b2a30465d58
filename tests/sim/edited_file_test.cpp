#include "daemon/node/group/group.hpp"
#include "tests/sim/test_cluster.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>

// The configuration file has changed since the data directory was created. The directory has priority.
namespace quorumd::sim::edited_file_test {
namespace {

using namespace std::chrono_literals;

plan small_disks() {
  plan p;
  p.seed = 1;
  p.wal.segment_bytes = std::size_t{256} * 1024;
  p.wal.reserve_bytes = 65536;
  return p;
}

void put(test_cluster& w, std::string_view key, int times = 1) {
  for (int i = 0; i < times; ++i) {
    w.add(kv::command(kv::put{.key = key, .value = "acknowledged", .lease = {}}));
    w.submit();
    REQUIRE(w.until([&] { return w.all_answered(); }, 5s));
  }
  REQUIRE(w.failures() == 0);
}

/// Commits an entry with a configuration in which all votes are unchanged.
void change_members(test_cluster& w) {
  client::member_change c{
      .action = client::member_action::update,
      .members = {{.name = "n1", .address = address_of(node_id(1)), .new_name = {}, .priority = 50}}};
  std::optional<node::member_answer> answer;
  w.cluster().the_node(w.cluster().leader()).call([&](node::keyspace& space) {
    space.cluster().administration().members->change(c, node::at_follower::forward, {}, space.now() + 5s,
                                                     [&](const node::member_answer& a) { answer = a; });
  });
  REQUIRE(w.until([&] { return answer.has_value(); }, 10s));
  REQUIRE_MESSAGE(answer->error == node::request_errc::none, answer->text);
  w.go_on(1s);
}

void restart_with(test_cluster& w, node_id id, const edited_file& file) {
  w.cluster().stop(id, 1s, 10'000h);
  REQUIRE(w.until([&] { return w.cluster().down(id); }, 10s));
  w.cluster().edit_file(id, file);
  w.cluster().come_back(id);
  w.go_on(2s);
  REQUIRE(w.cluster().up(id));
}

std::string value_at(test_cluster& w, node_id id, std::string_view key) {
  const auto r = w.cluster().the_node(id).the_keyspace().store().range({.key = key});
  return r && !r->kvs.empty() ? std::string(r->kvs.front().value) : std::string();
}

} // namespace

// The member once skipped every command, although its directory was created for data. After a correction of the file it
// could have led.
TEST_CASE("a member with data keeps it if its file now calls it a witness") {
  for (const bool changed : {false, true}) {
    CAPTURE(changed);
    plan p = small_disks();
    p.group.snapshots.every_entries = 20;
    p.group.snapshots.trailing_entries = 0;
    test_cluster w(p);
    w.go_on(2s);
    if (changed) change_members(w);
    const node_id f = w.follower();
    restart_with(w, f, {.turns_witness = true});
    put(w, "key");
    put(w, "others", 59);
    w.go_on(2s);
    CHECK(value_at(w, f, "key") == "acknowledged");
    restart_with(w, f, {});
    CHECK(value_at(w, f, "key") == "acknowledged");
  }
}

TEST_CASE("a witness stays one if its file now calls it a full member") {
  for (const bool changed : {false, true}) {
    CAPTURE(changed);
    plan p = small_disks();
    p.first_witness = true;
    test_cluster w(p);
    w.go_on(2s);
    if (changed) change_members(w);
    const node_id witness(p.nodes);
    restart_with(w, witness, {.turns_witness = true});
    put(w, "key", 10);
    w.go_on(2s);
    CHECK(value_at(w, witness, "key").empty());
    CHECK(w.cluster().the_node(witness).the_keyspace().state().applied() == w.core(w.cluster().leader()).commit());
  }
}

// The key cluster.join only counts when a data directory is created. The node once refused to start and reported a
// corrupt log.
TEST_CASE("one of the first members starts although its file now has cluster.join") {
  for (const bool changed : {false, true}) {
    CAPTURE(changed);
    test_cluster w(small_disks());
    put(w, "key");
    w.go_on(2s);
    if (changed) change_members(w);
    const node_id f = w.follower();
    restart_with(w, f, {.members = edited_file::listed::join});
    put(w, "key", 10);
    w.go_on(1s);
    CHECK(w.core(f).commit() == w.core(w.cluster().leader()).commit());
    CHECK(w.core(f).members() == w.core(w.cluster().leader()).members());
  }
}

// The first entries of the log depend on the cluster's first members.
TEST_CASE("a file with other members does not change the voters") {
  using listed = edited_file::listed;
  for (const listed members : {listed::fewer, listed::more, listed::nobody_else}) {
    CAPTURE(static_cast<int>(members));
    test_cluster w(small_disks());
    put(w, "key");
    w.go_on(2s);
    const configuration before = w.core(w.cluster().leader()).members();
    const node_id f = w.follower();
    restart_with(w, f, {.members = members});
    CHECK(w.core(f).members() == before);
    change_members(w);
    restart_with(w, f, {.members = members});
    CHECK(w.core(f).members() == before);
    put(w, "key", 10);
  }
}

} // namespace quorumd::sim::edited_file_test
