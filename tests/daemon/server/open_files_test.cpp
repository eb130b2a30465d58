#include "daemon/server/open_files.hpp"

#include <doctest/doctest.h>

#include <sys/resource.h>

#include <string>
#include <vector>

namespace open_files_test {

using namespace quorumd;

namespace {

config::settings with(const std::vector<std::string>& set = {}) {
  auto read = config::single_node("/tmp/d", set);
  REQUIRE(read.has_value());
  read->runtime.loops = 1;
  return *read;
}

} // namespace

// The log's share is reserved, whatever the configuration allows for clients.
TEST_CASE("clients get the open files that the node itself does not need") {
  const config::settings unset = with();
  CHECK(unset.limits.clients_max == 0);
  for (const std::uint64_t possible : {160, 256, 1024, 4096}) {
    const daemon::file_shares f = daemon::share_files(unset, possible);
    CHECK(f.clients + f.own == possible);
    CHECK_FALSE(f.clients_cut(unset));
  }
  CHECK(daemon::share_files(unset, 1024).clients > 512); // the value of all earlier versions
  CHECK(daemon::share_files(unset, 1'048'576).clients == 20'000);

  const config::settings few = with({"limits.clients_max=50"});
  CHECK(daemon::share_files(few, 1024).clients == 50);
  const config::settings many = with({"limits.clients_max=100000"});
  CHECK(daemon::share_files(many, 1'048'576).clients == 100'000);
  CHECK(daemon::share_files(many, 1024).clients == daemon::share_files(unset, 1024).clients);
  CHECK(daemon::share_files(many, 1024).clients_cut(many));
}

TEST_CASE("a node's own share of open files grows with its members, loops and ports") {
  config::settings s = with();
  const std::uint64_t alone = daemon::share_files(s, 1024).own;
  s.runtime.loops = 8;
  const std::uint64_t loops = daemon::share_files(s, 1024).own;
  CHECK(loops > alone);
  s.cluster.members.resize(config::members_max);
  const std::uint64_t members = daemon::share_files(s, 1024).own;
  CHECK(members > loops);
  s.listen.metrics = s.listen.client;
  CHECK(daemon::share_files(s, 1024).own > members);
}

// Operators can still connect, but few others.
TEST_CASE("a limit that is too small for the node leaves a few clients") {
  const config::settings s = with();
  CHECK(daemon::share_files(s, 0).clients == 4);
  CHECK(daemon::share_files(s, 64).clients == 4);
}

TEST_CASE("the soft limit of open files is raised to the hard limit") {
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit low{64, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &low) == 0);
  const std::uint64_t possible = daemon::open_files_possible();
  CHECK(daemon::raise_open_files() == possible);
  rlimit now{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &now) == 0);
  CHECK(now.rlim_cur == before.rlim_max);
  ::setrlimit(RLIMIT_NOFILE, &before);
}

} // namespace open_files_test
