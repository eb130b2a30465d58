#include "daemon/ledger/batch_body.hpp"

#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::ledger {
namespace {

const std::string to_the_end(1, '\0');

bool may_delete(std::string prefix, std::string_view key, std::string_view range_end = {}) {
  return may_write({.prefixes = {std::move(prefix)}}, kv::delete_range{key, range_end});
}

bool voters_accept(const bytes& command) {
  return is_valid_body(test::body_of({test::bytes_of(kv::put{.key = "k"}), command}), kv::level_max);
}

} // namespace

TEST_CASE("a member may change a range only if one of its prefixes covers all of it") {
  CHECK(may_delete("a/", "a/"));
  CHECK(may_delete("a/", "a/", "a0"));
  CHECK(may_delete("a/", "a/1", "a/2"));
  CHECK_FALSE(may_delete("a/", "a"));
  CHECK_FALSE(may_delete("a/", "a0"));
  CHECK_FALSE(may_delete("a/", "a", "a0"));
  CHECK_FALSE(may_delete("a/", "a/", "a0" + to_the_end));
  CHECK_FALSE(may_delete("a/", "a/", to_the_end));
  CHECK(may_delete("\xff", "\xff", to_the_end));
  CHECK(may_delete("", to_the_end, to_the_end));
  CHECK_FALSE(may_write({}, kv::put{.key = "a"}));
}

TEST_CASE("a transaction may read anything, and one foreign write in any branch forbids it") {
  const charter_member a = test::toy_member(0);
  kv::txn t;
  t.compares.push_back({.key = "b/1"});
  t.success = {{kv::range_request{.key = "b/1"}}, {kv::put{.key = "a/1"}}, {kv::delete_range{.key = "shared/1"}}};
  CHECK(may_write(a, t));
  for (const kv::operation& foreign : {kv::operation{kv::put{.key = "b/1"}}, {kv::delete_range{"a/", "c"}}})
    for (const auto branch : {&kv::txn::success, &kv::txn::failure}) {
      kv::txn inner = t;
      (inner.*branch).push_back(foreign);
      CHECK_FALSE(may_write(a, inner));
      kv::txn outer = t;
      (outer.*branch).push_back({inner});
      CHECK_FALSE(may_write(a, outer));
    }
}

TEST_CASE("a link's keys about a prefix belong to the members that may write the prefix") {
  CHECK(may_delete("a/", "quorumd-link/mark/a/site/"));
  CHECK(may_delete("a/", "quorumd-link/start/a/", "quorumd-link/start/a0"));
  CHECK_FALSE(may_delete("a/", "quorumd-link/mark/b/"));
  CHECK_FALSE(may_delete("a/", "quorumd-link/mark/a"));
  CHECK_FALSE(may_delete("a/", "quorumd-link/a/"));
  CHECK_FALSE(may_delete("a/", "quorumd-link/mark/a/", "quorumd-link/start/a0"));
  CHECK(may_delete("q", "q", "quorumd-link/"));
  CHECK_FALSE(may_delete("q", "quorumd-link/mark/b/"));
  CHECK_FALSE(may_delete("q", "q", "r"));
  CHECK(may_delete("", "quorumd-link/mark/b/"));
}

TEST_CASE("every member may create the cluster's id for links, but none may change it") {
  const charter_member a = test::toy_member(0);
  const kv::put id{.key = "quorumd-link/id", .value = "1"};
  kv::txn create{.compares = {{.key = id.key}}, .success = {{id}}};
  CHECK(may_write(a, create));
  CHECK_FALSE(may_write(a, id));
  CHECK_FALSE(may_delete("a/", id.key));
  create.compares[0].relation = kv::compare_relation::greater;
  CHECK_FALSE(may_write(a, create));
}

TEST_CASE("voters accept the commands of clients, and none that only a leader or an administrator sends") {
  for (const kv::command& c : std::vector<kv::command>{
           kv::delete_range{.key = "k"}, kv::txn(), kv::grant_lease{.ttl_s = 5}, kv::revoke_lease{lease_id(1)},
           kv::lease_question{.id = lease_id(1)}, kv::open_session{1, 5000}, kv::close_session{session_id(1)}})
    CHECK_MESSAGE(voters_accept(test::bytes_of(c)), c.index());
  for (const kv::command& c :
       std::vector<kv::command>{kv::compact{revision(1)}, kv::configure{.keep_revisions = 1}, kv::pass_time{1},
                                kv::raise_level{1}, kv::expire_lease{lease_id(1), log_index(1)},
                                kv::checkpoint_leases(), kv::auth_command{kv::add_role{"r"}}, kv::auth_question()}) {
    CHECK_FALSE_MESSAGE(voters_accept(test::bytes_of(c)), c.index());
    CHECK(unoffered_in(c));
  }
}

TEST_CASE("voters refuse a command that is unreadable, invalid, above the level, or names a caller") {
  CHECK_FALSE(voters_accept({}));
  CHECK_FALSE(voters_accept(bytes(24, std::byte{0xff})));
  CHECK_FALSE(voters_accept(test::bytes_of(kv::put{.key = "k", .value = "v", .ignore_value = true})));
  CHECK_FALSE(voters_accept(test::bytes_of(kv::put{.key = "k"}, {}, kv::the_member_itself)));
  const bytes grant = test::body_of({test::bytes_of(kv::grant_lease{.ttl_s = 5})});
  CHECK(is_valid_body(grant, kv::lease_level));
  CHECK_FALSE(is_valid_body(grant, kv::session_level));
}

TEST_CASE("a body is whole, and has a limited approval and a limited number of commands") {
  const bytes put = test::bytes_of(kv::put{.key = "k"});
  const auto valid = [](const bytes& body) { return is_valid_body(body, kv::level_max); };
  CHECK(valid(test::body_of({})));
  CHECK_FALSE(valid({}));
  CHECK(valid(test::body_of(std::vector(batch_commands_max, put), bytes(charter_bytes_max))));
  CHECK_FALSE(valid(test::body_of(std::vector(batch_commands_max + 1, put))));
  CHECK_FALSE(valid(test::body_of({}, bytes(charter_bytes_max + 1))));
  bytes body = test::body_of({put}, bytes(3));
  CHECK(valid(body));
  body.push_back({});
  CHECK_FALSE(valid(body));
  body.resize(body.size() - 2);
  CHECK_FALSE(valid(body));
}

} // namespace quorumd::ledger
