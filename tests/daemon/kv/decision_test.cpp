#include "daemon/kv/key_ranges.hpp"
#include "tests/daemon/kv/auth_rig.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

// Tests the one function that decides about rights, and commands, which are decided when they are applied. Each known
// hole of etcd has a case.
namespace quorumd::kv::test::decision_test {
namespace {

/// u reads and writes k..l, reads `one`, and writes `wo`; z is nobody's but root's.
struct decisions {
  decisions()
      : r(s) {
    r.role("r", permission_type::read_write, "k", "l");
    r.role("r", permission_type::read, "one");
    r.role("r", permission_type::write, "wo");
    r.user("u", "r");
    r.user("none");
    r.user("boss", "root");
    for (const char* const key : {"k1", "wo", "zz"}) r(the_member_itself, put{.key = key, .value = "secret"});
    r(the_member_itself, grant_lease{.id = lease_id(7), .ttl_s = 600});
    r(the_member_itself, put{.key = "zz/l", .lease = lease_id(7)});
    r(the_member_itself, grant_lease{.id = lease_id(8), .ttl_s = 600});
    r(the_member_itself, put{.key = "k8", .lease = lease_id(8)});
    r.enable();
  }

  std::string says(const caller& by, const any_request& what) const {
    const auto allowed = s.allows(by, what);
    return allowed ? "ok" : allowed.error().message();
  }
  std::string says(const command& c) const { return says(u, &c); }

  store s{options{}};
  auth_rig r;
  const caller u = user_named("u");
};

txn doing(const operation& o) {
  txn t;
  t.success.push_back(o);
  return t;
}
txn otherwise(const operation& o) {
  txn t;
  t.failure.push_back(o);
  return t;
}

} // namespace

TEST_CASE("decisions: a put needs its key, all keys of its lease, and the right to read what it answers") {
  const decisions d;
  CHECK(d.says(put{.key = "k1"}) == "ok");
  CHECK(d.says(put{.key = "k1", .prev_kv = true}) == "ok");
  CHECK(d.says(put{.key = "zz"}) == denied);
  CHECK(d.says(put{.key = "one"}) == denied);
  CHECK(d.says(put{.key = "wo"}) == "ok");
  CHECK(d.says(put{.key = "wo", .prev_kv = true}) == denied);
  CHECK(d.says(put{.key = "wo", .ignore_value = true}) == "ok");
  CHECK(d.says(put{.key = "k1", .lease = lease_id(8)}) == "ok");
  CHECK(d.says(put{.key = "k1", .lease = lease_id(7)}) == denied);
}

TEST_CASE("decisions: a deletion needs all of its range, and a read likewise") {
  const decisions d;
  CHECK(d.says(delete_range{.key = "k1", .range_end = "k9"}) == "ok");
  CHECK(d.says(delete_range{.key = "k1", .range_end = "m"}) == denied);
  CHECK(d.says(delete_range{.key = "k1", .range_end = no_end}) == denied);
  CHECK(d.says(delete_range{.key = "wo"}) == "ok");
  CHECK(d.says(delete_range{.key = "wo", .prev_kv = true}) == denied);
  CHECK(d.r.reads(d.u, "k", "l") == "ok");
  CHECK(d.r.reads(d.u, "k", "l\0") == "ok");
  CHECK(d.r.reads(d.u, "j", "l") == denied);
  CHECK(d.r.reads(d.u, "k", no_end) == denied); // also a watch
}

TEST_CASE("decisions: transactions need the rights of both lists, and of what is nested in them") {
  const decisions d;
  const operation reads{range_request{.key = "zz", .count_only = true}};
  const operation writes{put{.key = "zz"}};
  const operation leases{put{.key = "k1", .lease = lease_id(7)}};
  const operation answers{put{.key = "wo", .prev_kv = true}};
  txn compares;
  compares.compares.push_back({.key = "zz", .range_end = {}, .value = {}});
  for (const operation& o : {reads, writes, leases, answers, operation{compares}}) {
    CHECK(d.says(doing(o)) == denied);
    CHECK(d.says(otherwise(o)) == denied);
    CHECK(d.says(doing({doing(o)})) == denied);
    CHECK(d.says(doing({otherwise({doing(o)})})) == denied);
  }
  CHECK(d.says(compares) == denied);
  CHECK(d.says(doing({doing({put{.key = "k1"}})})) == "ok");
  const command nothing = txn();
  CHECK(d.says(nothing) == "ok");
  CHECK(d.says({}, &nothing) == nobody);
}

TEST_CASE("mutant: decisions: a deliberate bug lets nested operations through") {
  const planted_bug b(bug::allow_nested);
  const decisions d;
  CHECK(d.says(doing({doing({put{.key = "zz"}})})) == "ok");
}

TEST_CASE("decisions: leases are their keys'") {
  const decisions d;
  using kind = lease_question::kind;
  CHECK(d.says(grant_lease{.id = {}, .ttl_s = 60}) == "ok");
  CHECK(d.says(revoke_lease{lease_id(8)}) == "ok");
  CHECK(d.says(revoke_lease{lease_id(7)}) == denied);
  CHECK(d.says(revoke_lease{lease_id(99)}) == "ok"); // there is none, which the answer may say
  CHECK(d.says(lease_question{.what = kind::renew, .id = lease_id(8)}) == "ok");
  CHECK(d.says(lease_question{.what = kind::renew, .id = lease_id(7)}) == denied);
  CHECK(d.says(lease_question{.what = kind::time, .id = lease_id(7)}) == "ok");
  CHECK(d.says(lease_question{.what = kind::time, .id = lease_id(7), .keys = true}) == denied);
  CHECK(may_read_keys(d.s.accounts(), d.s.leases(), d.u, lease_id(8)));
  CHECK_FALSE(may_read_keys(d.s.accounts(), d.s.leases(), d.u, lease_id(7)));
  for (const command& c : std::vector<command>{grant_lease{}, revoke_lease{lease_id(99)}, lease_question{}})
    CHECK(d.says({}, &c) == nobody);
}

TEST_CASE("decisions: root changes the cluster, and every user may see its status") {
  const decisions d;
  const caller none = user_named("none");
  for (const action e :
       {action::see_health, action::log_in, action::open_stream, action::see_auth, action::join_cluster})
    CHECK(d.says({}, e) == "ok");
  CHECK(d.says({}, action::see_cluster) == nobody);
  CHECK(d.says(none, action::see_cluster) == "ok");
  const std::vector<command> changes{compact{revision(2)}, configure{}, auth_command{enable_auth{}},
                                     auth_command{disable_auth{}}, auth_command{add_user{.name = "x", .password = {}}}};
  std::vector<any_request> for_root{action::change_cluster, action::copy_state, action::maintain,
                                    static_cast<action>(200)};
  for (const command& c : changes) for_root.emplace_back(&c);
  for (const any_request& what : for_root) {
    CHECK(d.says({}, what) == nobody);
    CHECK(d.says(d.u, what) == denied);
    CHECK(d.says(user_named("root"), what) == "ok");
    CHECK(d.says(user_named("boss"), what) == "ok"); // another user with the role root
    CHECK(d.says(the_member_itself, what) == "ok");
  }
}

TEST_CASE("decisions: users may see themselves, and change their own passwords") {
  const decisions d;
  using kind = auth_question::kind;
  CHECK(d.says(auth_question{.what = kind::user, .name = "u"}) == "ok");
  CHECK(d.says(auth_question{.what = kind::user, .name = "boss"}) == denied);
  CHECK(d.says(auth_question{.what = kind::user, .name = "absent"}) == denied);
  CHECK(d.says(auth_question{.what = kind::role, .name = "r"}) == "ok");
  CHECK(d.says(auth_question{.what = kind::role, .name = "root"}) == denied);
  CHECK(d.says(auth_question{.what = kind::users}) == denied);
  CHECK(d.says(auth_command{set_password{.name = "u", .password = "h"}}) == "ok");
  CHECK(d.says(auth_command{set_password{.name = "root", .password = "h"}}) == denied);
}

TEST_CASE("decisions: a certificate of no user is refused as etcd does it") {
  const decisions d;
  const command own = auth_question{.what = auth_question::kind::users};
  CHECK(d.says(user_named("stranger"), key_read{"k1", {}}) == denied);
  CHECK(d.says(user_named("stranger"), &own) == error(errc::user_unknown).message());
}

TEST_CASE("commands: they are decided when they are applied, by the rights of then") {
  decisions d;
  CHECK(d.r(d.u, put{.key = "k1", .value = "2"}) == "ok");
  d.r.must(revoke_role{.user = "u", .role = "r"});
  const revision before = d.s.current();
  CHECK(d.r(d.u, put{.key = "k1", .value = "3"}) == denied);
  CHECK(d.r({}, put{.key = "k1", .value = "3"}) == nobody);
  CHECK(d.s.current() == before);
  d.r.must(disable_auth{});
  CHECK(d.r({}, put{.key = "k1", .value = "3"}) == "ok");
}

TEST_CASE("commands: those of members need no user") {
  decisions d;
  CHECK(d.r({}, pass_time{5}) == "ok");
  CHECK(d.r({}, raise_level{auth_level}) == "ok");
  CHECK(d.r({}, checkpoint_leases{}) == "ok");
  const auto lease = d.s.leases().find(lease_id(7));
  REQUIRE(lease);
  CHECK(d.r({}, expire_lease{.id = lease->id, .granted = lease->granted}) == "ok");
  CHECK_FALSE(d.s.leases().contains(lease_id(7)));
}

TEST_CASE("sessions: nobody spends another one's, or hears what it was answered") {
  decisions d;
  const auto opened = d.s.apply(d.s.applied().next(), open_session{.nonce = 5, .idle_ms_max = 60'000}, {}, d.u);
  REQUIRE(opened.has_value());
  const session_id own = std::get<open_session_reply>(opened->body).session;
  const auto call = [own](std::uint64_t sequence) { return session_call{.session = own, .sequence = sequence}; };
  CHECK(d.r(d.u, put{.key = "k1", .value = "mine", .prev_kv = true}, call(1)) == "ok");
  const std::string unknown = error(errc::session_unknown).message();
  CHECK(d.r(user_named("boss"), put{.key = "a"}, call(1)) == unknown);
  CHECK(d.r(user_named("none"), close_session{own}) == unknown);
  CHECK(d.r({}, put{.key = "a"}, call(2)) == nobody);
  CHECK(d.r(d.u, put{.key = "k1", .value = "mine", .prev_kv = true}, call(1)) == "ok");
  CHECK(d.r(d.u, put{.key = "k1", .value = "next"}, call(2)) == "ok"); // it was not spent
}

} // namespace quorumd::kv::test::decision_test
