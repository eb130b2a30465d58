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

wire::transport_options claim_of_n9() {
  wire::transport_options claim = wire::test::options_for(9);
  claim.self.members.push_back({node_id(9), "n9", "n9:1"});
  claim.self.members_index = log_index(100);
  return claim;
}

/// The member `id`, after a change that removed the member `gone`.
wire::transport_options without(std::uint64_t gone, std::uint64_t id) {
  wire::transport_options o = wire::test::options_for(id);
  std::erase_if(o.self.members, [&](const wire::member& m) { return m.id == node_id(gone); });
  o.self.members_index = log_index(100);
  return o;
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
  w.net.set("n1", 0); // only n1 dials, so no second stream comes up late
  {
    rig_node b(w.loop, w.net, wire::test::options_for(2), &two);
    REQUIRE(a.seen.saw("up n2"));
    REQUIRE(b.seen.saw("up n1"));
  }
  REQUIRE(a.seen.saw("down n2"));
  w.net.set("n1", a.port());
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
  wire::transport_options own = wire::test::options_for(1);
  SUBCASE("by names") {}
  SUBCASE("by hosts") {
    own.self.proof_by_host = true;
  }
  rig_node a(w.loop, w.net, own, &one);
  rig_node b(w.loop, w.net, wire::test::options_for(2), &two);
  const wire::transport_options claim = claim_of_n9();
  rig_node stranger(w.loop, w.net, claim, &nine);
  REQUIRE(a.seen.saw("refused n9: no member that n1 knows has confirmed", 2));
  CHECK(a.seen.count("up n9") == 0);

  on(w.loop, [&] { b.wire->set_members(claim.self.members_index, claim.self.members, claim.self.members); });
  CHECK(a.seen.saw("up n9"));
  CHECK(a.seen.saw("up n2"));
}

TEST_CASE("a node that trusts unknown members needs no confirmation") {
  const ca_folder ca;
  for (const char* const name : {"n1", "n9"}) issue_for(ca, name);
  handshake_workers workers(1);
  world w;
  secure_network one = secured(w.net, ca, "n1", workers);
  secure_network nine = secured(w.net, ca, "n9", workers);
  wire::transport_options own = wire::test::options_for(1);
  own.self.trusts_unknown = true;
  rig_node a(w.loop, w.net, own, &one);
  rig_node stranger(w.loop, w.net, claim_of_n9(), &nine);
  CHECK(a.seen.saw("up n9"));
}

TEST_CASE("only the member that was dialed can say that this node was removed") {
  const ca_folder ca;
  for (const char* const name : {"n1", "n2", "ann"}) issue_for(ca, name);
  handshake_workers workers(1);
  world w;
  secure_network one = secured(w.net, ca, "n1", workers);
  secure_network two = secured(w.net, ca, "n2", workers);
  secure_network ann = secured(w.net, ca, "ann", workers);
  rig_node a(w.loop, w.net, wire::test::options_for(1), &one);
  {
    rig_node b(w.loop, w.net, without(1, 2), &ann);
    CHECK(a.seen.saw("refused n2: its certificate is for ann, and not for n2"));
    CHECK(b.seen.count("refused n1") == 0); // it never heard the greeting
  }
  CHECK(a.seen.count("removed") == 0);
  CHECK(a.seen.count("refused by") == 0);
  rig_node b(w.loop, w.net, without(1, 2), &two);
  CHECK(a.seen.saw("removed as of 100, says n2"));
}

TEST_CASE("a node with another one's certificate learns nothing of the cluster") {
  const ca_folder ca;
  for (const char* const name : {"n1", "ann"}) issue_for(ca, name);
  handshake_workers workers(1);
  world w;
  secure_network one = secured(w.net, ca, "n1", workers);
  secure_network ann = secured(w.net, ca, "ann", workers);
  rig_node a(w.loop, w.net, without(2, 1), &one);
  rig_node b(w.loop, w.net, wire::test::options_for(2), &ann);
  CHECK(b.seen.saw("refused by n1: its certificate is for ann, and not for n2"));
  CHECK(b.seen.count("removed") == 0);
}

TEST_CASE("a user with the name of a member is not that member") {
  const ca_folder ca;
  issue_for(ca, "n1");
  ca.issue("user", {.common_name = "n2", .is_user = true});
  handshake_workers workers(1);
  world w;
  secure_network one = secured(w.net, ca, "n1", workers);
  secure_network user = secured(w.net, ca, "user", workers);
  rig_node a(w.loop, w.net, wire::test::options_for(1), &one);
  rig_node b(w.loop, w.net, wire::test::options_for(2), &user);
  CHECK(a.seen.saw("refused n0: its certificate is a user's"));
  CHECK(a.seen.saw("dial failed n2 n2:1: its certificate is not meant for this"));
  CHECK(a.seen.count("up n2") == 0);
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
