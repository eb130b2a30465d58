#include "tests/wire/tls/files.hpp"
#include "tests/wire/transport_rig.hpp"
#include "wire/tls/network.hpp"

#include <doctest/doctest.h>

#include <string>

namespace quorumd::tls::test {
namespace {

using namespace wire::test;

/// How a member with the certificate of that name reaches the others.
secure_network secured(coro::network& plain, const ca_folder& ca, const std::string& certificate,
                       handshake_workers& workers, bool or_plain = false) {
  context_options server = ca.options(certificate, true);
  server.peer_certificate = demand::required;
  server.protocols = {member_protocol};
  context_options client = ca.options(certificate, false);
  client.protocols = {member_protocol};
  return {
      plain,
      {.client = live(client), .server = live(server), .workers = &workers, .names_host = false, .or_plain = or_plain}};
}

void issue_for(const ca_folder& ca, const std::string& name) {
  ca.issue(name, {.common_name = name, .names = {name}});
}

} // namespace

TEST_CASE("members meet over TLS, and only with their own certificates") {
  const ca_folder ca;
  for (const char* const name : {"n1", "n2", "n3"}) issue_for(ca, name);
  handshake_workers workers(1);
  world w;
  secure_network one = secured(w.net, ca, "n1", workers);
  secure_network two = secured(w.net, ca, "n2", workers);
  secure_network false_two = secured(w.net, ca, "n3", workers);
  rig_node a(w.loop, w.net, wire::test::options_for(1), &one);
  {
    rig_node b(w.loop, w.net, wire::test::options_for(2), &two);
    REQUIRE(a.seen.saw("up n2"));
    REQUIRE(b.seen.saw("up n1"));
  }
  REQUIRE(a.seen.saw("down n2"));
  const std::size_t before = a.seen.count("up n2");
  {
    rig_node b(w.loop, w.net, wire::test::options_for(2), &false_two);
    REQUIRE(a.seen.saw("refused n2: its certificate is for n3, and not for n2"));
  }
  {
    rig_node b(w.loop, w.net, wire::test::options_for(2)); // without TLS
    REQUIRE(a.seen.saw("refused n0: it does not speak TLS, and this port expects it"));
    REQUIRE(b.seen.saw("refused n0: "));
  }
  CHECK(a.seen.count("up n2") == before);
}

TEST_CASE("a node that claims a later change of members needs a known member to confirm it") {
  const ca_folder ca;
  for (const char* const name : {"n1", "n2", "n9"}) issue_for(ca, name);
  handshake_workers workers(1);
  world w;
  secure_network one = secured(w.net, ca, "n1", workers);
  secure_network two = secured(w.net, ca, "n2", workers);
  secure_network nine = secured(w.net, ca, "n9", workers);
  rig_node a(w.loop, w.net, wire::test::options_for(1), &one);
  rig_node b(w.loop, w.net, wire::test::options_for(2), &two);
  wire::transport_options claim = wire::test::options_for(9);
  claim.self.members.push_back({node_id(9), "n9", "n9:1"});
  claim.self.members_index = log_index(100);
  rig_node stranger(w.loop, w.net, claim, &nine);
  REQUIRE(a.seen.saw("refused n9: no member that n1 knows has confirmed", 2));
  CHECK(a.seen.count("up n9") == 0);

  on(w.loop, [&] { b.wire->set_members(claim.self.members_index, claim.self.members, claim.self.members); });
  CHECK(a.seen.saw("up n9"));
  CHECK(a.seen.count("up n2") != 0);
}

// As in the middle of a move from plain connections to TLS, or back.
TEST_CASE("a member that also takes plain connections meets both kinds") {
  const ca_folder ca;
  for (const char* const name : {"n1", "n2"}) issue_for(ca, name);
  handshake_workers workers(1);
  world w;
  secure_network both = secured(w.net, ca, "n1", workers, true);
  secure_network strict = secured(w.net, ca, "n2", workers);
  for (const bool dials : {true, false}) {
    rig_node a(w.loop, w.net, wire::test::options_for(1), &both);
    for (coro::network* const through : {static_cast<coro::network*>(&strict), static_cast<coro::network*>(nullptr)}) {
      const std::size_t before = a.seen.count("up n2");
      if (!dials) w.net.set("n1", 0);
      rig_node b(w.loop, w.net, wire::test::options_for(2), through);
      if (dials) w.net.set("n2", 0);
      REQUIRE(a.seen.saw("up n2", before));
    }
  }
}

} // namespace quorumd::tls::test
