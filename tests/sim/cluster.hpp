#pragma once

#include "tests/sim/checkers/cluster_checkers.hpp"
#include "tests/sim/committed_changes.hpp"
#include "tests/sim/counters.hpp"
#include "tests/sim/disk_trials.hpp"
#include "tests/sim/keyspaces/group_checker.hpp"
#include "tests/sim/plan.hpp"
#include "tests/sim/protocol_checker.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

/// The nodes of a run. Starts, crashes and stops them, and checks them after every step. The first violation ends the
/// run as its complaint.
class cluster {
 public:
  class listener {
   public:
    virtual ~listener() = default;
    /// The node will not answer pending requests.
    virtual void node_gone(node_id) {}
    virtual void role_changed(node_id, raft::role) {}
    /// The process has not opened its data directory yet.
    virtual void starting(node_id, process&) {}
    /// A correct member with data has applied an entry to `default`.
    virtual void applied(node_id, const kv::store&) {}
  };

  /// `shared`: the network of another cluster, which outlives this one.
  cluster(scheduler& s, const plan& p, counters& c, fabric* shared = nullptr);
  /// Call shut_down() first.
  ~cluster();

  void add_listener(listener& l) { listeners_.push_back(&l); }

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
  /// The members according to the leader, or to the node that has applied most. Without a Byzantine one.
  [[nodiscard]] std::vector<node_id> members() const { return protocol_->members(); }
  /// Those that are no witnesses; all nodes if none is up.
  [[nodiscard]] std::vector<node_id> with_data() const { return protocol_->with_data(); }
  [[nodiscard]] std::vector<node_id> voters() const { return protocol_->voters(); }
  /// Grows with each term of any group, or with each view that did not end by plan.
  [[nodiscard]] std::uint64_t leaderships() const { return protocol_->leaderships(); }
  /// All nodes are down, and their disks may have another history now. The protocol's checks begin anew, and changes()
  /// no longer follows the log.
  void forget_history();
  [[nodiscard]] bool has_damaged_an_end() const { return bool(damaged_); }
  [[nodiscard]] bool has_forgotten() const { return has_forgotten_; }
  /// Ends every disturbance. Nodes that are down come back soon.
  void heal();
  /// After heal(): disks no longer stall, so no leader has a reason to step down.
  void calm();
  /// From now on, no node may campaign that has heard from the leader and can hear it.
  void expect_quiet(bool quiet = true) { quiet_ = quiet; }
  [[nodiscard]] bool is_quiet() const { return quiet_; }
  /// From its next start on, the node uses this configuration file.
  void edit_file(node_id id, const edited_file& file);
  /// Starts a node that is down.
  void come_back(node_id id) { boot(machine_of(id)); }

  /// Ends the run at any point. Every process ends as in a crash.
  void shut_down();

  /// Call it after every step of the scheduler.
  void after_step();
  // The protocol's checker reports these for the listeners.
  void applied(node_id id, const entry& e, const kv::store& store);
  void role_changed(node_id id, raft::role now);
  void complain(complaint c);
  [[nodiscard]] const complaint& wrong() const { return complaint_; }

  [[nodiscard]] const plan& the_plan() const { return plan_; }
  [[nodiscard]] fabric& network() { return fabric_; }
  [[nodiscard]] std::vector<node_id> ids() const;
  /// The nodes that clients may ask: all but a Byzantine one.
  [[nodiscard]] std::vector<node_id> trusted() const;
  [[nodiscard]] machine& machine_of(node_id id) const { return *machines_[id.value() - plan_.first_host]; }
  [[nodiscard]] scheduler& clock() const { return clock_; }
  [[nodiscard]] counters& counts() const { return counters_; }
  /// For clients of `default`; empty while authentication is off.
  [[nodiscard]] std::string& root_token() { return root_token_; }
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
  [[nodiscard]] node_id leader() const { return protocol_->leader(); }
  /// The reason why the node may not answer with that revision: its log was further when it started.
  [[nodiscard]] complaint why_too_old(node_id id, std::uint64_t revision) const;
  [[nodiscard]] committed_changes& changes() { return changes_; }
  /// A number for coverage that combines the leader, missing nodes, and differences of logs and members.
  [[nodiscard]] std::uint32_t situation() const { return protocol_->situation(); }
  /// The reason why the nodes are not all up with equal, fully applied logs. Empty if they are.
  [[nodiscard]] std::string why_not_settled() const { return protocol_->why_not_settled(); }
  /// Names memory that the node may not use without requests. Empty if there is none.
  [[nodiscard]] std::string why_node_holds(node_id id) const;
  /// Names resources that client ports still hold although no client waits. Empty if there are none.
  [[nodiscard]] std::string why_ports_hold() const;
  /// Call it at the end of a run.
  void gather(counters& into);

 private:
  void boot(machine& m);
  void try_damage(machine& m);
  void maybe_damage_end(machine& m);
  void maybe_edit_file(machine& m);
  void begin_end(machine& m);
  void end(machine& m);
  void set_pace(const machine& m);

  scheduler& clock_;
  const plan& plan_;
  counters& counters_;
  const std::unique_ptr<fabric> own_fabric_;
  fabric& fabric_;
  prng random_;
  disk_trials trials_;
  std::vector<listener*> listeners_;
  std::vector<std::unique_ptr<machine>> machines_;
  committed_changes changes_;
  std::unique_ptr<protocol_checker> protocol_;
  node::observer nobody_;
  node_id damaged_; ///< the member whose log has lost its end last
  std::string root_token_;
  complaint complaint_;
  bool quiet_ = false;
  bool healed_ = false;
  bool has_forgotten_ = false;
  bool closing_ = false;
};

} // namespace quorumd::sim
