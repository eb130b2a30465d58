#pragma once

#include "tests/sim/checkers/cluster_checkers.hpp"
#include "tests/sim/checkers/members_checker.hpp"
#include "tests/sim/checkers/promotion_checker.hpp"
#include "tests/sim/checkers/service_checker.hpp"
#include "tests/sim/committed_changes.hpp"
#include "tests/sim/counters.hpp"
#include "tests/sim/disk_trials.hpp"
#include "tests/sim/keyspaces/group_checker.hpp"
#include "tests/sim/plan.hpp"
#include "tests/sim/process.hpp"
#include "tests/sim/sim_disk.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

/// Identifies a command in the checkers.
[[nodiscard]] std::uint64_t payload_hash(std::span<const std::byte> payload);

/// The nodes of a run. Starts, crashes and stops them, and checks them after every step. The first violation ends the
/// run as its complaint.
class cluster {
 public:
  class listener {
   public:
    virtual ~listener() = default;
    /// The node will not answer pending requests.
    virtual void node_gone(node_id id) = 0;
    virtual void role_changed(node_id id, raft::role now) = 0;
  };

  cluster(scheduler& s, const plan& p, counters& c);
  /// Call shut_down() first.
  ~cluster();

  void set_listener(listener& l) { listener_ = &l; }

  void boot_all();
  /// The machine or the process fails, and comes back after a while.
  void crash(node_id id, bool quietly, coro::duration back_after, const char* why);
  /// Like crash(), during the node's n-th next effect on its disk.
  void crash_within_write(node_id id, std::uint64_t effects, coro::duration back_after);
  /// Stops the node normally. It comes back after a while.
  void stop(node_id id, coro::duration grace, coro::duration back_after);
  void pause(node_id id, coro::duration length);
  /// The node's machine sleeps: it does nothing, and only one of its clocks continues.
  void sleep(node_id id, coro::duration length);
  /// The node's clock stops while the node works.
  void stop_clock(node_id id, coro::duration length);
  /// Advances the clock that includes the machine's sleep.
  void jump_clock(node_id id, coro::duration by);
  /// Pauses the thread of the node's group just after it has read the clock. Its other threads continue.
  void hold_up(node_id id, coro::duration length);
  void slow_disk(node_id id, coro::duration length);
  /// Each sync of the log takes that long, while the process runs.
  void slow_disk_for_good(node_id id, coro::duration sync);
  void fill_disk(node_id id, coro::duration length);
  void fail_sync(node_id id, std::uint64_t syncs);

  /// Crashes the node and empties its disk. It stays away until it joins.
  void expel(node_id id, const char* why);
  /// Starts a node that was away, with this information about the cluster.
  void join(node_id id, const node::introduction& told);
  /// Crashes the node and empties its disk. It starts as if nothing had happened, until it is expelled.
  void impersonate(node_id id);
  [[nodiscard]] bool outside(node_id id) const;
  /// The members according to the leader, or to the node that has applied most.
  [[nodiscard]] std::vector<node_id> members() const;
  /// Those that are no witnesses; all nodes if none is up.
  [[nodiscard]] std::vector<node_id> with_data() const;
  /// Ends every disturbance. Nodes that are down come back soon.
  void heal();
  /// After heal(): disks no longer stall, so no leader has a reason to step down.
  void calm();
  /// From now on, no node may campaign that has heard from the leader and can hear it.
  void expect_quiet(bool quiet = true) { quiet_ = quiet; }
  /// From its next start on, the node uses this configuration file.
  void edit_file(node_id id, const edited_file& file);
  /// Starts a node that is down.
  void come_back(node_id id) { boot(at(id)); }

  /// Ends the run at any point. Every process ends as in a crash.
  void shut_down();

  /// Call it after every step of the scheduler.
  void after_step();
  void complain(complaint c);
  [[nodiscard]] const complaint& wrong() const { return complaint_; }

  [[nodiscard]] const plan& the_plan() const { return plan_; }
  [[nodiscard]] fabric& network() { return fabric_; }
  [[nodiscard]] std::vector<node_id> ids() const;
  [[nodiscard]] bool up(node_id id) const;
  /// Whether the node is neither up nor about to end.
  [[nodiscard]] bool down(node_id id) const;
  [[nodiscard]] bool paused(node_id id) const;
  /// The number of starts.
  [[nodiscard]] std::uint64_t starts(node_id id) const;
  /// The commit index that its log had at its last start.
  [[nodiscard]] log_index recovered(node_id id) const;
  /// How long the node has not been running.
  [[nodiscard]] coro::duration away_for(node_id id) const;
  /// The time of the node's last disturbance that excuses a late answer.
  [[nodiscard]] coro::time_point disturbed(node_id id) const;
  [[nodiscard]] node::node& the_node(node_id id);
  /// The process of a node that is up.
  [[nodiscard]] process& the_process(node_id id);
  [[nodiscard]] sim_disk& disk(node_id id);
  /// The node that believes to lead the highest term; 0 if there is none.
  [[nodiscard]] node_id leader() const;
  /// The reason why the node may not answer with that revision: its log was further when it started.
  [[nodiscard]] complaint why_too_old(node_id id, std::uint64_t revision) const;
  [[nodiscard]] acknowledgement_checker& acknowledgements() { return acknowledgements_; }
  [[nodiscard]] committed_changes& changes() { return changes_; }
  /// A number for coverage that combines the leader, missing nodes, and differences of logs and members.
  [[nodiscard]] std::uint32_t situation() const;
  /// The reason why the nodes are not all up with equal, fully applied logs. Empty if they are.
  [[nodiscard]] std::string why_not_settled() const;
  /// Names a node that uses more memory than it may without requests.
  [[nodiscard]] std::string why_nodes_hold() const;
  /// Names resources that client ports still hold although no client waits. Empty if there are none.
  [[nodiscard]] std::string why_ports_hold() const;
  /// Call it at the end of a run.
  void gather(counters& into);

 private:
  class member;
  [[nodiscard]] member& at(node_id id) const { return *members_[id.value() - 1]; }
  [[nodiscard]] static std::string standing(const member& m);
  [[nodiscard]] const node::roster& roster() const;
  void boot(member& m);
  void maybe_edit_file(member& m);
  void begin_end(member& m);
  void end(member& m);
  void look_at(member& m);
  void look_at_members(const member& m, const log_view& log);
  void look_at_leader(member& m);
  void look_at_candidate(const member& m);
  void look_at_service();
  void look_at_leases(const member& leads);
  void look_at_memory(const member& m, const raft::core& core);
  void look_at_learners(member& m);
  void look_at_patience(member& m);
  void set_pace(const member& m);
  void look_at_start(member& m);
  void look_at_files(member& m);
  void compare_state(member& m);
  void gather_stages(const member& m, counters& into);

  scheduler& clock_;
  const plan& plan_;
  counters& counters_;
  fabric fabric_;
  prng random_;
  disk_trials trials_;
  listener* listener_ = nullptr;
  std::vector<std::unique_ptr<member>> members_;
  election_checker elections_;
  group_checker groups_;
  log_checker logs_;
  members_checker configurations_;
  committed_log committed_;
  state_checker states_;
  state_checker rosters_;
  progress_checker progress_;
  acknowledgement_checker acknowledgements_;
  committed_changes changes_;
  service_checker service_;
  coro::time_point look_again_; ///< when to check next whether a majority is served
  promotion_checker promotions_;
  std::pair<node_id, term> promoting_; ///< the leader and its term at the last check of the learners
  coro::time_point look_at_learners_again_;
  complaint complaint_;
  bool quiet_ = false;
  bool healed_ = false;
  bool closing_ = false;
};

} // namespace quorumd::sim
