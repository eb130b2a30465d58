#include "daemon/api/admin_socket.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

namespace admins_test {

using quorumd::api::admins;
using quorumd::kv::admin_level;

// Root, the daemon's own user, and users who are named themselves or through one of their groups may use the admin
// socket.
TEST_CASE("the admin socket is for root, the daemon's user and named users") {
  admins a;
  CHECK(a.add({"4001"}, {"5001"}).empty());
  CHECK(a.judge({.uid = 0, .gid = 77, .groups = {}}) == admin_level::all);
  CHECK(a.judge({.uid = ::geteuid(), .gid = 77, .groups = {}}) == admin_level::all);
  CHECK(a.judge({.uid = 4001, .gid = 77, .groups = {}}) == admin_level::all);
  CHECK(a.judge({.uid = 4002, .gid = 5001, .groups = {}}) == admin_level::all);
  CHECK(a.judge({.uid = 4002, .gid = 77, .groups = {78, 5001}}) == admin_level::all);
  CHECK_FALSE(a.judge({.uid = 4002, .gid = 77, .groups = {78}}));
}

TEST_CASE("a user of the admin socket has the highest of the levels that apply") {
  admins a;
  CHECK(a.add({"4001:read", "4003:all"}, {"5001:operate"}).empty());
  CHECK(a.judge({.uid = 4001, .gid = 77, .groups = {}}) == admin_level::read);
  CHECK(a.judge({.uid = 4001, .gid = 77, .groups = {5001}}) == admin_level::operate);
  CHECK(a.judge({.uid = 4003, .gid = 5001, .groups = {}}) == admin_level::all);
}

// A name without a user is reported, and admits nobody.
TEST_CASE("an unknown name in admin.users or admin.groups is reported") {
  admins a;
  const auto unknown = a.add({"no-such-user-here"}, {"no-such-group-here"});
  REQUIRE(unknown.size() == 2);
  CHECK(unknown[0].contains("no-such-user-here"));
  CHECK(unknown[1].contains("no-such-group-here"));
}

} // namespace admins_test
