#pragma once

#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/group/replica_health.hpp"
#include "daemon/node/raft/raft_options.hpp"
#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <memory>
#include <utility>

namespace quorumd::node::test {

/// The state of a world, without keyspaces.
struct bare_machine final : state_machine {
  explicit bare_machine(state_world& w)
      : world(w) {}

  apply_queues& queues() override { return world.queues; }
  applier& state_to_change() override { return world.state; }
  pending_table& pending() override { return world.pending; }
  [[nodiscard]] const readiness& ready() const override { return world.ready; }
  void caught_up() override { world.ready.caught_up(); }
  [[nodiscard]] health::board& conditions() const override { return board; }
  account_service& accounts() override { return world.accounts; }
  [[nodiscard]] bool has_due_settings() const override { return false; }
  void admit(write_request) override { FAIL_CHECK("an unexpected write"); }
  void answer_question(write_request r) override { questions.push_back(r.to.id); }
  void revocation_proposed(kv::keyspace_id, lease_id, log_index) override {}
  void reads_confirmed(std::uint64_t, std::optional<log_index>) override {}
  void retry_reads() override {}
  void replace_state(const std::function<void()>& swap) override { swap(); }
  void stopped_leading() override {}
  void state_lost() override {}

  state_world& world;
  std::vector<std::uint64_t> questions;
  mutable health::board board;
};

/// The dependencies of the parts of a raft_ordering. This node is n1.
struct raft_world : core_world {
  explicit raft_world(const roster& members = alone(), const raft::options& o = {.self = n1})
      : core_world(members, o) {
    options.raft = o;
    options.self.id = n1;
    options.self.name = "n1";
    options.self.cluster_name = "test";
    options.self.incarnation = incarnation(11);
  }

  raft_ordering_options options;
  testing::memory_files disk;
  std::unique_ptr<storage::test::running_wal> wal = storage::test::start_wal(disk, 1);
  fake_transport transport;
  group_board board;
  raft_resources outside{{options.self,
                          "/data",
                          **wal,
                          {disk, "/data/snap", {}, g1},
                          transport,
                          wal->prepare_worker,
                          process_reports::none()},
                         board};
  bare_machine stores{*this};
  peer_map peers;
  fake_log log{*this};
  replica_health health{turns, outside, stores, {}};
};

} // namespace quorumd::node::test
