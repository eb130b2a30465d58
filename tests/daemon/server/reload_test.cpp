#include "daemon/server/reload.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace reload_test {

using namespace quorumd;
using namespace std::chrono_literals;

namespace {

config::settings in_force() {
  return *config::single_node("/tmp/d");
}

} // namespace

// Changes that need a restart do not take effect, and are reported again at the next reload.
TEST_CASE("a reload applies what can change without a restart") {
  config::settings current = in_force();
  config::settings fresh = current;
  fresh.log.level = config::log_level::debug;
  fresh.shutdown.grace = 3s;
  fresh.admin.users = {"ann"};
  fresh.raft.heartbeat = 100ms;
  fresh.listen.client.port = 1;
  const daemon::reread again = [&] { return config::result<config::settings>(fresh); };
  CHECK(daemon::reload(current, again).admins);
  CHECK(current.log.level == config::log_level::debug);
  CHECK(current.shutdown.grace == 3s);
  CHECK(current.admin.users == std::vector<std::string>{"ann"});
  CHECK(current.raft == in_force().raft);
  CHECK(current.listen == in_force().listen);
  CHECK_FALSE(daemon::reload(current, again).admins);
}

// Other files and names are taken; whether a port speaks TLS is not.
TEST_CASE("a reload takes other certificates") {
  const std::vector<std::string> set{"tls.cert=a.crt", "tls.key=a.key", "tls.ca=ca.crt", "tls.clients=required"};
  config::settings current = *config::single_node("/tmp/d", set);
  config::settings fresh = current;
  fresh.tls.cert = "b.crt";
  fresh.tls.crl = {"ca.crl"};
  fresh.tls.members = config::tls_use::required;
  fresh.tls.trust_unknown_members = true;
  const daemon::reread again = [&] { return config::result<config::settings>(fresh); };
  const daemon::reloaded out = daemon::reload(current, again);
  CHECK(current.tls.cert == "b.crt");
  CHECK(current.tls.crl == fresh.tls.crl);
  CHECK(current.tls.members == config::tls_use::off);
  CHECK_FALSE(current.tls.trust_unknown_members);
  CHECK(out.report.contains("tls.cert is now b.crt instead of a.crt\n"));
  CHECK(out.report.contains("tls.members stays off until a restart. Then it becomes required\n"));
  CHECK_FALSE(out.refused);
}

// A configuration with a mistake changes nothing.
TEST_CASE("a reload of a wrong configuration changes nothing") {
  config::settings current = in_force();
  const daemon::reread again = [] {
    const std::vector<std::string> set{"log.level=debug", "raft.tick=x"};
    return config::single_node("/tmp/d", set);
  };
  CHECK(daemon::reload(current, again).refused);
  CHECK(current == in_force());
}

} // namespace reload_test
