#include "daemon/api/auth/tokens.hpp"
#include "tests/sim/etcd/text_client.hpp"
#include "tests/sim/strangers.hpp"
#include "tests/sim/test_cluster.hpp"
#include "tests/support/noise.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>

// The matrix of rights, by the state of the member: a stranger and a user without a role ask it everything.
namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

plan guarded_plan(bool snapshots = false) {
  plan p;
  p.seed = 1;
  p.spares = 1;
  p.visit_cost = 100us; // so a replay takes a while
  if (!snapshots) return p;
  p.group.snapshots.every_entries = 100;
  p.group.snapshots.trailing_entries = 10;
  return p;
}

/// A cluster with keys. Authentication is off until guard().
class guarded_cluster : public test_cluster {
 public:
  explicit guarded_cluster(plan p = guarded_plan())
      : test_cluster(std::move(p)) {
    go_on(1s);
    for (const char* user : {"root", "guest"}) run(kv::auth_command{kv::add_user{user, "hash"}});
    run(kv::auth_command{kv::grant_role{"root", "root"}});
    run(kv::put{.key = strangers::secret_key, .value = "secret", .lease = {}});
  }
  ~guarded_cluster() override { cluster().shut_down(); }

  void run(const kv::command& c, int times = 1) {
    for (int i = 0; i < times; ++i) add(c);
    submit();
    REQUIRE(until([this] { return all_answered(); }, 20s));
    REQUIRE(failures() == 0);
  }
  void write_much() { run(kv::put{.key = "other", .value = "v", .lease = {}}, 1000); }
  /// `auth enable` is the last entry of the log, unless the user logs in.
  void guard(bool user_logs_in = true) {
    run(kv::auth_command{kv::enable_auth{}});
    if (user_logs_in) run(kv::auth_command{kv::log_in{"guest", "hash", api::token_digest("guest"), 86'400'000}});
    go_on(200ms);
    asking.begin("guest." + std::to_string(core(cluster().leader()).commit().value()));
  }
  node::member_answer change(const client::member_change& c) {
    std::optional<node::member_answer> answer;
    cluster().the_node(cluster().leader()).call([&](node::keyspace& space) {
      space.cluster().administration().members->change(c, node::at_follower::forward, node::of_the_member(),
                                                       space.now() + 5s,
                                                       [&](const node::member_answer& a) { answer = a; });
    });
    REQUIRE(until([&] { return answer.has_value(); }, 10s));
    return *answer;
  }
  void add_fourth(bool witness = false) {
    client::member_change c{.action = client::member_action::add,
                            .members = {{.name = name_of(fourth), .address = address_of(fourth), .new_name = {}}},
                            .promote = false};
    c.members[0].witness = witness;
    REQUIRE(change(c).error == node::request_errc::none);
  }
  void start_fourth() {
    const node::member_answer told = cluster()
                                         .the_node(cluster().leader())
                                         .the_keyspace()
                                         .cluster()
                                         .administration()
                                         .members->join({.name = name_of(fourth), .address = address_of(fourth)});
    REQUIRE(told.error == node::request_errc::none);
    cluster().join(fourth, node::introduction_from(told.reply));
  }
  /// Asks everything again and again. Returns whether the member said no to something.
  bool refuses(node_id who, int rounds = 20) {
    const std::uint64_t before = counts()[counter::strangers_refused];
    for (int i = 0; i < rounds; ++i) {
      asking.ask_everything(who);
      go_on(10ms);
    }
    go_on(1s);
    return counts()[counter::strangers_refused] > before;
  }

  static constexpr node_id fourth{4};
  strangers asking{clock(), cluster(), counts()};
};

} // namespace

TEST_CASE("rights by state: a member that joins from the log, and then a learner") {
  guarded_cluster w;
  SUBCASE("it is added after authentication began") {
    w.write_much();
    w.guard();
    w.add_fourth();
  }
  SUBCASE("it was added before, and starts after") {
    w.add_fourth();
    w.write_much();
    w.guard();
  }
  w.start_fourth();
  CHECK(w.cluster().the_node(w.fourth).is_joining());
  CHECK(w.refuses(w.fourth));
  CHECK_FALSE(w.cluster().the_node(w.fourth).is_joining());
  CHECK(w.refuses(w.fourth, 1));
}

TEST_CASE("rights by state: a watch with a token that its member does not know yet may try again") {
  guarded_cluster w;
  etcd::dialer hosts(w.clock(), w.cluster(), 110, host_of_line(2), 1);
  const etcd::text_client watch(
      hosts, w.follower(),
      etcd::json_post("watch", R"({"create_request":{"key":"aw=="}})", "Authorization: root.1000\r\n"));
  REQUIRE(w.until([&] { return watch.has("created"); }, 5s));
  w.guard();
  CHECK(watch.has("watch again"));
  CHECK_FALSE(watch.has("invalid auth token"));
  hosts.close();
}

TEST_CASE("mutant: rights by state: the strangers find a member that answers at once") {
  const planted_bug b(bug::ready_at_once);
  guarded_cluster w;
  w.write_much();
  w.guard();
  w.add_fourth();
  w.start_fourth();
  w.expect_complaint();
  w.refuses(w.fourth);
  CHECK(w.cluster().wrong().starts_with("n4 answered"));
}

TEST_CASE("rights by state: a member that joins by snapshot") {
  guarded_cluster w(guarded_plan(true));
  w.write_much();
  w.guard();
  w.add_fourth();
  w.start_fourth();
  CHECK(w.refuses(w.fourth));
  CHECK(w.counts()[counter::snapshots_installed] != 0);
}

TEST_CASE("rights by state: a member that joins, restarts half-way, and is cut off") {
  guarded_cluster w;
  w.add_fourth();
  for (int i = 0; i < 3; ++i) w.write_much();
  w.guard();
  w.start_fourth();
  const auto applied = [&] { return w.cluster().the_node(w.fourth).the_keyspace().state().applied(); };
  REQUIRE(w.until([&] { return applied() > log_index(100); }, 5s));
  for (const node_id id : w.cluster().ids()) w.cluster().crash(id, false, 1h, "the test");
  w.go_on(1s);
  w.cluster().come_back(w.fourth);
  w.refuses(w.fourth);
  CHECK(w.cluster().the_node(w.fourth).the_keyspace().cluster().members().rows.size() == 4);
}

namespace {

void restart_each_alone(bool forgets) {
  const planted_bug b(forgets ? bug::forget_rights : bug::none);
  guarded_cluster w;
  w.guard(false);
  if (forgets) w.expect_complaint();
  for (const node_id id : w.cluster().members()) w.cluster().crash(id, false, 1h, "the test");
  w.go_on(1s);
  for (const node_id id : {node_id(1), node_id(2), node_id(3)}) {
    w.cluster().come_back(id);
    CHECK(w.refuses(id, 3) != forgets);
    w.cluster().crash(id, false, 1h, "the test");
  }
  CHECK(w.cluster().wrong().empty() != forgets);
}

} // namespace

TEST_CASE("rights by state: a member that restarts alone") {
  restart_each_alone(false);
}

TEST_CASE("mutant: rights by state: the checker finds a member that forgets them in a restart") {
  restart_each_alone(true);
}

TEST_CASE("rights by state: a member that installs a snapshot") {
  guarded_cluster w(guarded_plan(true));
  w.guard();
  const node_id away = w.follower();
  w.cluster().crash(away, false, 1h, "the test");
  w.run(kv::auth_command{kv::note_tokens{}}, 1000);
  w.go_on(30s);
  w.cluster().come_back(away);
  CHECK(w.refuses(away, 50));
  CHECK(w.counts()[counter::snapshots_installed] != 0);
}

TEST_CASE("rights by state: a member without a leader") {
  guarded_cluster w;
  w.guard();
  const node_id left = w.follower();
  for (const node_id id : w.cluster().members())
    if (id != left) w.cluster().crash(id, true, 1h, "the test");
  CHECK(w.refuses(left, 60));
}

TEST_CASE("rights by state: a witness") {
  guarded_cluster w;
  w.guard();
  w.add_fourth(true);
  w.start_fourth();
  CHECK(w.refuses(w.fourth));
  CHECK(w.refuses(w.fourth, 1));
}

TEST_CASE("rights by state: a member that stops") {
  guarded_cluster w;
  w.guard();
  for (const bool leads : {true, false}) {
    const node_id who = leads ? w.cluster().leader() : w.follower();
    w.asking.ask_everything(who);
    const std::uint64_t before = w.counts()[counter::strangers_refused];
    REQUIRE(w.until([&] { return w.counts()[counter::strangers_refused] > before; }, 1s));
    w.cluster().stop(who, 1s, 100ms);
    w.go_on(3s);
    CHECK(w.refuses(who, 1));
  }
}

TEST_CASE("a learner is not promoted before it has the snapshot, or while it lacks many bytes") {
  bool by_snapshot = false;
  SUBCASE("from the log") {}
  SUBCASE("by snapshot") {
    by_snapshot = true;
  }
  plan p = guarded_plan(by_snapshot);
  p.visit_cost = {};
  p.network.bytes_a_second = 20'000'000;
  guarded_cluster w(p);
  for (int i = 0; i < 200; ++i)
    w.run(kv::put{.key = "k" + std::to_string(i), .value = testing::noise(100'000, i), .lease = {}});
  w.add_fourth();
  w.start_fourth();
  const client::member_change promote{.action = client::member_action::promote,
                                      .members = {{.name = name_of(w.fourth), .address = {}, .new_name = {}}}};
  w.go_on(300ms);
  const node::member_answer early = w.change(promote);
  CHECK(early.error != node::request_errc::none);
  CHECK_MESSAGE(early.text.contains(by_snapshot ? "snapshot" : "MiB behind"), early.text);
  REQUIRE(w.until([&] { return !w.cluster().the_node(w.fourth).is_joining(); }, 60s));
  w.go_on(100ms);
  CHECK(w.change(promote).error == node::request_errc::none);
}

} // namespace quorumd::sim
