#include "daemon/server/security.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace security_test {

using namespace quorumd;

namespace {

std::vector<std::string> exposed(std::vector<std::string> set) {
  set.insert(set.end(), {"tls.cert=a.crt", "tls.key=a.key", "tls.ca=ca.crt"});
  const auto s = config::single_node("/tmp/d", set);
  REQUIRE_MESSAGE(s.has_value(), s.error().text());
  return daemon::exposures(*s);
}

} // namespace

TEST_CASE("a port beyond this machine without TLS is a warning") {
  CHECK(exposed({}).empty());
  const std::string peer = "listen.peer=10.0.0.1:2380";
  const std::string client = "listen.client=10.0.0.1:2379";
  CHECK(exposed({peer, client}).size() == 2);
  CHECK(exposed({peer, client, "tls.members=required", "tls.clients=optional"}) ==
        std::vector<std::string>{"LISTENING ON 10.0.0.1:2379 WITHOUT TLS: others on the network can "
                                 "read and change its traffic. Set tls.clients=required, or keep it on a trusted "
                                 "network"});
  const std::vector<std::string> secured{peer, client, "tls.members=required", "tls.clients=required"};
  CHECK(exposed(secured).empty());
  std::vector<std::string> with_plain = secured;
  with_plain.emplace_back("listen.client_plain=10.0.0.1:2378");
  CHECK(exposed(with_plain).size() == 1);
  with_plain.back() = "listen.client_plain=127.0.0.1:2378";
  CHECK(exposed(with_plain).empty());
}

} // namespace security_test
