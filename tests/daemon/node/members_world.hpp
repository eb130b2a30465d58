#pragma once

#include "daemon/node/control/members/member_admin.hpp"
#include "daemon/node/raft/members/incarnation_recorder.hpp"
#include "tests/daemon/node/raft_world.hpp"

#include <string>
#include <utility>

namespace quorumd::node::test {

/// A cluster of n1, which is this node and the only voter, and the learner n2.
struct members_world : raft_world {
  members_world()
      : raft_world(two_members()) {}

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
  void meet(node_id id, incarnation data = incarnation(22)) {
    peers[id] = {.up = true, .incarnation = data, .name = "n" + std::to_string(id.value())};
  }

  incarnation_recorder incarnations{turns.observer, options.self, core, peers, state};
  member_tracker tracker{turns, options.self, options.introduced, core, peers, state, {}};
  member_admin admin{turns,       options.self,  options.id_of, core,    peers,       outside.transport,
                     outside.wal, outside.board, state,         tracker, incarnations};
};

} // namespace quorumd::node::test
