#include "daemon/kv/key_ranges.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/kv/validate_command.hpp"
#include "tests/daemon/kv/auth_rig.hpp"
#include "tests/support/planted_bug.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

// Users, roles, permissions and tokens as a part of the state. decision_test.cpp tests their effect.
namespace quorumd::kv::test::accounts_test {
namespace {

std::string message_of(errc code) {
  return error(code).message();
}

/// A store that is restored from a snapshot of this one.
std::unique_ptr<store> copy_with_accounts(store& s, const restoration& how = {}) {
  snapshot_cursor c(s);
  store_builder b(options{}, c.header(), how);
  for (const account_item& i : c.accounts()) REQUIRE(b.add(i).has_value());
  for (const auto& session : c.sessions()) REQUIRE(b.add(session_record(*session)).has_value());
  while (!c.done())
    for (const record_view& r : c.next(100)) REQUIRE(b.add(r).has_value());
  auto built = b.finish();
  REQUIRE(built.has_value());
  return std::move(*built);
}

} // namespace

TEST_CASE("rights: ranges that overlap or adjoin cover a range together, as each key by itself would") {
  std::mt19937 random(7);
  const auto key = [&] { return std::string(1, static_cast<char>('a' + random() % 6)) + (random() % 2 ? "b" : ""); };
  for (int round = 0; round < 300; ++round) {
    key_rights rights;
    std::vector<std::pair<std::string, std::string>> ranges;
    for (int i = 0; i < 4; ++i) {
      std::string first = key();
      std::string end = random() % 3 == 0 ? std::string() : random() % 8 == 0 ? std::string(no_end) : key();
      rights.add(first, end);
      ranges.emplace_back(std::move(first), std::move(end));
    }
    const auto has = [&](const std::string& k) {
      for (const auto& [first, end] : ranges)
        if (end.empty() ? k == first : first <= k && below(k, end)) return true;
      return false;
    };
    // Every key of up to two letters, and what lies between them, decides about ranges whose ends are such keys.
    std::vector<std::string> all;
    for (char c = 'a'; c <= 'g'; ++c)
      for (const std::string& tail : {std::string(), std::string(1, '\0'), std::string("a"), std::string("b"),
                                      std::string("b\0", 2), std::string("c")})
        all.push_back(c + tail);
    const std::string from = key();
    const std::string to = key();
    CHECK(rights.cover(from, {}) == has(from));
    if (from >= to) continue;
    bool whole = true;
    for (const std::string& k : all)
      if (from <= k && k < to) whole = whole && has(k);
    CAPTURE(from + " to " + to);
    CHECK(rights.cover(from, to) == whole);
  }
}

TEST_CASE("rights: an open end covers everything behind it, and one zero byte is the least key") {
  key_rights rights;
  rights.add("x", no_end);
  CHECK(rights.cover("x", no_end));
  CHECK(rights.cover("zz", {}));
  CHECK_FALSE(rights.cover("w", no_end));
  CHECK_FALSE(rights.cover("w", "y"));
  CHECK_FALSE(rights.cover(no_end, no_end));
  rights.add(no_end, "x"); // adjoins
  CHECK(rights.cover(no_end, no_end));
}

TEST_CASE("accounts: each command is checked as etcd does it") {
  store s{options{}};
  auth_rig r(s);
  const caller admin = the_member_itself;
  CHECK(r.change(admin, disable_auth{}) == "ok");
  CHECK(r.change(admin, enable_auth{}) == message_of(errc::root_missing));
  CHECK(r.change(admin, add_user{.name = "", .password = "h"}) == message_of(errc::user_name_empty));
  r.user("root");
  CHECK(r.change(admin, add_user{.name = "root", .password = "h"}) == message_of(errc::user_exists));
  CHECK(r.change(admin, enable_auth{}) == message_of(errc::root_without_role));
  r.must(grant_role{.user = "root", .role = "root"}); // need not exist as a role
  CHECK(r.change(admin, grant_role{.user = "nobody", .role = "root"}) == message_of(errc::user_unknown));
  CHECK(r.change(admin, grant_role{.user = "root", .role = "r"}) == message_of(errc::role_unknown));
  CHECK(r.change(admin, add_role{""}) == message_of(errc::role_name_empty));
  r.must(add_role{"r"});
  CHECK(r.change(admin, add_role{"r"}) == message_of(errc::role_exists));
  CHECK(r.change(admin, revoke_role{.user = "root", .role = "r"}) == message_of(errc::role_not_granted));
  const permission p{.type = permission_type::read, .key = "k", .range_end = "l"};
  CHECK(r.change(admin, grant_permission{.role = "x", .what = p}) == message_of(errc::role_unknown));
  r.must(grant_permission{.role = "r", .what = p});
  CHECK(r.change(admin, revoke_permission{.role = "r", .key = "k"}) == message_of(errc::permission_not_granted));
  for (const permission& wrong : {permission{.key = ""}, permission{.key = "k", .range_end = "k"},
                                  permission{.type = static_cast<permission_type>(7), .key = "k"}})
    CHECK(r.change(admin, grant_permission{.role = "r", .what = wrong}) == message_of(errc::permission_invalid));
  r.enable();
  CHECK(r.change(admin, delete_user{"root"}) == message_of(errc::root_protected));
  CHECK(r.change(admin, revoke_role{.user = "root", .role = "root"}) == message_of(errc::root_protected));
  CHECK(r.change(admin, delete_role{"root"}) == message_of(errc::root_protected));
  CHECK(r.change(admin, set_password{.name = "x", .password = "h"}) == message_of(errc::user_unknown));
  CHECK(r.change(admin, delete_user{"x"}) == message_of(errc::user_unknown));
  CHECK(r.change(admin, delete_role{"x"}) == message_of(errc::role_unknown));
  CHECK(s.current() == revision(1)); // the store's revision does not move
}

TEST_CASE("accounts: the revision grows with each change, and not with what changes nothing") {
  store s{options{}};
  auth_rig r(s);
  CHECK(s.accounts().revision() == 1);
  r.user("root", "root");
  CHECK(s.accounts().revision() == 3);
  r.must(grant_role{.user = "root", .role = "root"});
  r.must(enable_auth{});
  CHECK(s.accounts().revision() == 3);
  r.log_in("root", "digest");
  CHECK(s.accounts().revision() == 3);
  r.must(disable_auth{});
  CHECK(s.accounts().revision() == 4);
}

TEST_CASE("accounts: a permission of the same range replaces the other, and a role's go with it") {
  store s{options{}};
  auth_rig r(s);
  r.role("r", permission_type::read_write, "k", "l");
  r.role("r", permission_type::read, "k", "l");
  r.role("r", permission_type::read_write, "k", "k5");
  const auth_answer a = s.accounts().answer({.what = auth_question::kind::role, .name = "r"});
  CHECK(a.permissions ==
        std::vector<permission>{{permission_type::read, "k", "l"}, {permission_type::read_write, "k", "k5"}});
  r.user("u", "r");
  r.must(delete_role{"r"});
  CHECK(s.accounts().answer({.what = auth_question::kind::user, .name = "u"}).names.empty());
  CHECK(s.content_hash() == s.recompute_content_hash());
}

TEST_CASE("tokens: they end with their user, the password, authentication, and by being idle") {
  store s{options{}};
  auth_rig r(s);
  r.role("r", permission_type::read, "k");
  r.user("u", "r");
  r.enable();
  r.log_in("u", "one", 60'000);
  CHECK(r.reads(token_of("one"), "k") == "ok");
  CHECK(r.reads(token_of("two"), "k") == no_token);

  r.must(set_password{.name = "u", .password = "another"});
  CHECK(r.reads(token_of("one"), "k") == no_token);
  r.log_in("u", "two");
  r.must(delete_user{"u"});
  CHECK(r.reads(token_of("two"), "k") == no_token);
  r.user("u", "r"); // is another one
  CHECK(r.reads(token_of("two"), "k") == no_token);

  r.log_in("u", "three", 60'000);
  r(the_member_itself, pass_time{40'000});
  r.must(note_tokens{{"three"}}); // read with it meanwhile
  r(the_member_itself, pass_time{40'000});
  CHECK(r.reads(token_of("three"), "k") == "ok");
  CHECK(r(token_of("three"), put{.key = "z"}) == denied); // refused, yet used
  r(the_member_itself, pass_time{60'001});
  CHECK(r.reads(token_of("three"), "k") == no_token);

  r.log_in("u", "four");
  r.must(disable_auth{});
  r.must(enable_auth{});
  CHECK(r.reads(token_of("four"), "k") == no_token);
  CHECK(s.content_hash() == s.recompute_content_hash());
}

TEST_CASE("tokens: nobody gets one for a password that has changed since it was compared, or for none") {
  store s{options{}};
  auth_rig r(s);
  r.user("u");
  const kv::log_in proven{.user = "u", .password = "hash of u", .token = "t", .idle_ms_max = 1000};
  CHECK(r.change(the_member_itself, proven) == message_of(errc::auth_is_off));
  r.enable();
  r.must(set_password{.name = "u", .password = "new"});
  CHECK(r.change(the_member_itself, proven) == message_of(errc::log_in_failed));
  r.must(add_user{.name = "certified", .password = ""});
  CHECK(r.change(the_member_itself, kv::log_in{.user = "certified", .password = "", .token = "t", .idle_ms_max = 1}) ==
        message_of(errc::log_in_failed));
  CHECK(s.accounts().tokens() == 0);
}

TEST_CASE("tokens: a use changes the state only when its command ends") {
  store s{options{}};
  auth_rig r(s);
  r.role("r", permission_type::read_write, "k", no_end);
  r.user("u", "r");
  r.enable();
  r.log_in("u", "t", 60'000);
  r(the_member_itself, pass_time{1000});
  const std::uint64_t before = s.content_hash();
  const command sliced = delete_range{.key = "k", .range_end = "l"};
  s.begin(s.applied().next(), sliced, true, {}, token_of("t"));
  CHECK(s.content_hash() == before);
  REQUIRE(s.proceed(1000));
  CHECK(s.finish().has_value());
  CHECK(s.content_hash() != before);
}

TEST_CASE("mutant: tokens: a deliberate bug keeps one after its user is gone") {
  const planted_bug b(bug::keep_tokens);
  store s{options{}};
  auth_rig r(s);
  r.role("r", permission_type::read, "k");
  r.user("u", "r");
  r.enable();
  r.log_in("u", "t");
  r.must(delete_user{"u"});
  CHECK(r.reads(token_of("t"), "k") == "ok");
}

TEST_CASE("accounts: a snapshot has all of them, and a cluster that begins with one has no tokens") {
  store s{options{}};
  auth_rig r(s);
  r.role("r", permission_type::read_write, "k", no_end);
  r.role("r", permission_type::read, "a");
  r.user("u", "r");
  r.must(add_user{.name = "certified", .password = ""});
  r.enable();
  r.log_in("u", std::string("di\0gest", 7));
  r(token_of(std::string_view("di\0gest", 7)), open_session{.nonce = 5, .idle_ms_max = 60'000});
  r(token_of(std::string_view("di\0gest", 7)), put{.key = "k1", .value = "v"});
  const auto same = copy_with_accounts(s);
  CHECK(same->content_hash() == s.content_hash());
  CHECK(same->recompute_content_hash() == s.content_hash());
  CHECK(same->accounts().capture() == s.accounts().capture());
  CHECK(same->allows(token_of(std::string_view("di\0gest", 7)), key_read{"zz", {}}).has_value());
  const auto anew = copy_with_accounts(s, {.without_sessions = true});
  CHECK(anew->accounts().enabled());
  CHECK(anew->accounts().tokens() == 0);
  CHECK(anew->content_hash() == anew->recompute_content_hash());
}

TEST_CASE("accounts: a snapshot that contradicts itself is refused") {
  const account_item user{account_item::user{.name = "u", .password = "h", .added = log_index(3), .password_set = {}}};
  const std::vector<account_item> wrong{
      {account_item::grant{.user = "u", .role = "r"}},
      {account_item::permission{.role = "r", .type = permission_type::read, .key = "k", .range_end = {}}},
      {account_item::token{.digest = "t", .user = log_index(9), .made = {}}},
      {account_item::role{""}},
      user,
  };
  for (const account_item& i : wrong) {
    accounts a;
    REQUIRE(a.restore(user).has_value());
    CHECK(a.restore(i).has_error());
  }
}

TEST_CASE("accounts: without a user, states hash as in versions that know none") {
  store s{options{}};
  s.skip(log_index(1));
  const std::uint64_t before = s.content_hash();
  auth_rig r(s);
  CHECK(r.change(caller{}, disable_auth{}) == "ok");
  CHECK(s.content_hash() == before);
  r.user("u");
  CHECK(s.content_hash() != before);
}

TEST_CASE("accounts: only members that know users are sent what concerns them") {
  CHECK(needed_level(auth_command{enable_auth{}}, {}) == auth_level);
  CHECK(needed_level(put{.key = "k"}, {}, user_named("u")) == auth_level);
  CHECK(needed_level(put{.key = "k"}, {}) == 0);
  CHECK(is_members_own(auth_command{kv::log_in{}}));
  CHECK(is_members_own(auth_command{note_tokens{}}));
  CHECK_FALSE(is_members_own(auth_command{add_user{}}));
  const std::string long_name(auth_text_bytes_max + 1, 'n');
  CHECK(validate(auth_command{add_role{long_name}}).has_error());
}

} // namespace quorumd::kv::test::accounts_test
