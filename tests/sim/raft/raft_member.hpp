#pragma once

#include "tests/sim/checkers/members_checker.hpp"
#include "tests/sim/checkers/patience_checker.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/raft/promise_checker.hpp"

#include <map>
#include <optional>

namespace quorumd::sim {

/// The history of a cluster's first group. Each member must agree with it.
struct raft_records {
  election_checker elections;
  log_checker logs;
  members_checker configurations;
  committed_log committed;
  state_checker states;
  state_checker rosters;
  progress_checker progress;
};

/// Checks the safety of one member's first group, across its starts.
class raft_member final : public node::observer {
 public:
  raft_member(machine& m, raft_records& r)
      : host(m)
      , id(m.id)
      , records_(r) {}

  void look_at_start();
  /// Call these after each of its handlers.
  void look_at();
  void look_at_patience();
  void gather_stages(counters& into);

  [[nodiscard]] node::raft_ordering& the_raft() const { return host.proc->the_node().the_raft(); }
  [[nodiscard]] const node::applier& state() const { return host.proc->the_node().the_keyspace().state(); }

  machine& host;
  const node_id id;
  /// The last known state of the current process.
  struct sight {
    raft::soft_state soft;
    log_index first;
    log_index last;
    term last_term;
    log_index commit;
    log_index applied;
    hard_state hard;
    friend bool operator==(const sight&, const sight&) = default;
  };
  sight seen;
  bool seen_any = false;

 private:
  void role_changed(const raft::soft_state& s) override;
  void entry_applied(const entry& e, const kv::store& store) override;
  void snapshot_taken(log_index index, std::uint64_t) override;
  void snapshot_installed(log_index index) override;
  void member_refused(node_id who, const std::string& why) override;
  void space_changed(bool accepting, const std::string& detail) override {
    host.note(accepting ? "has space again" : detail);
    if (!accepting) ++counters_[counter::full_disks];
  }
  void corrupt(const std::string& why) override {
    if (!why.empty() && !plan_.false_rows) cluster_.complain(name_of(id) + " found its state corrupt: " + why);
  }
  void group_changed(group_id in, const std::string& what) override {
    host.tell(told::topic::member, "in group " + std::to_string(in.value()) + ": " + what);
  }
  void group_trouble(group_id in, const std::string& what) override {
    group_changed(in, what);
    if (what.starts_with("this member is corrupt")) corrupt(what);
    if (what.contains("has lost log entries")) ordering_trouble(what);
    if (what.starts_with("a snapshot failed")) snapshot_failed(what);
  }
  void ordering_trouble(const std::string& what) override {
    if (!cluster_.has_damaged_an_end()) cluster_.complain(name_of(id) + " reports: " + what);
  }
  void log_end_lost(const std::string& what) override;
  void patience_changed(std::chrono::microseconds before, const client::timing_report& t) override;
  void snapshot_failed(const std::string& why) override {
    host.note("snapshot failed: " + why);
    if (!why.contains("drops its log")) return;
    host.has_dropped_log = true;
    ++counters_[counter::logs_dropped];
  }
  void snapshot_sending(node_id to, log_index index) override;
  void snapshot_send_ended(node_id to, log_index, const std::string& why) override;
  void snapshot_ordered(node_id by, node_id to, log_index at_least) override;
  void snapshot_order_ended(node_id by, node_id to, const std::string& why) override;

  void compare_state();
  void look_at_candidate();
  void look_at_commit(const sight& before);
  void look_at_promotions();
  void look_at_vote(const hard_state& given);
  void look_at_files();
  void look_at_leases();
  void look_at_members(const log_view& log);
  void look_at_memory(const raft::core& core);

  raft_records& records_;
  cluster& cluster_ = host.owner;
  scheduler& clock_ = cluster_.clock();
  const plan& plan_ = cluster_.the_plan();
  counters& counters_ = cluster_.counts();
  promise_checker promises_{host};
  patience_checker patience_;
  coro::time_point look_at_patience_again_;
  std::map<node_id, log_index> sending_;         ///< snapshots in flight
  node::snapshot_traffic sent_;                  ///< snapshots sent by the current process, as counted so far
  std::map<node_id, log_index> learns_since_;    ///< while it leads: the commit index when it first saw each learner
  std::pair<bool, std::uint64_t> rights_before_; ///< whether authentication is on, and the revision of the users
  /// The last change of rights that it applied, across starts.
  struct {
    log_index entry;
    incarnation data;
  } enforced_;
};

} // namespace quorumd::sim
