#pragma once

#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/raft/members/incarnation_recorder.hpp"
#include "daemon/node/raft/members/member_admin.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <string>
#include <utility>

namespace quorumd::node::test {

/// A cluster of n1, which is this node and the only voter, and the learner n2.
struct members_world : core_world {
  members_world()
      : core_world(two_members()) {
    self.id = n1;
    self.name = "n1";
    self.cluster_name = "test";
    self.incarnation = incarnation(11);
    admin.begin({});
  }

  static roster two_members() {
    roster r;
    r.members.voters = {n1};
    r.members.learners = {n2};
    r.records[n1].name = "n1";
    r.records[n1].address = "127.0.0.1:1";
    r.records[n2].name = "n2";
    r.records[n2].address = "127.0.0.1:2";
    return r;
  }
  /// The member connects.
  void meet(node_id id, std::uint64_t features, incarnation data = incarnation(22)) {
    peers[id] = {.up = true, .incarnation = data, .features = features, .name = "n" + std::to_string(id.value())};
  }

  wire::local_identity self;
  peer_map peers;
  fake_log log{*this};
  incarnation_recorder incarnations{
      {.self = self, .core = core, .state = state, .peers = peers, .log = log, .observer = *this}};
  member_admin admin{{.loop = loop,
                      .self = self,
                      .core = core,
                      .state = state,
                      .peers = peers,
                      .id_of = [](std::string_view, log_index) { return node_id(); },
                      .wake = wake,
                      .incarnations = incarnations}};
};

} // namespace quorumd::node::test
