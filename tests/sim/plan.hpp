#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/api/client_port.hpp"
#include "daemon/node/node.hpp"
#include "tests/sim/hotstuff/hotstuff_plan.hpp"
#include "tests/sim/mutants.hpp"
#include "tests/sim/seeds.hpp"
#include "tests/sim/sim_network.hpp"
#include "tests/sim/sim_worker.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim {

/// The possible faults of a run, and their relative frequency. 0: never.
struct fault_weights {
  std::uint64_t crash = 0;
  std::uint64_t crash_within_write = 0;
  std::uint64_t crash_all = 0;
  std::uint64_t stop = 0;
  std::uint64_t partition = 0;
  std::uint64_t one_way = 0;
  std::uint64_t cut = 0;
  std::uint64_t pause = 0;
  std::uint64_t slow_disk = 0;
  std::uint64_t full_disk = 0;
  std::uint64_t failing_sync = 0;

  [[nodiscard]] std::uint64_t sum() const {
    return crash + crash_within_write + crash_all + stop + partition + one_way + cut + pause + slow_disk + full_disk +
           failing_sync;
  }
};

/// The fault of a run's last phase, which nothing heals.
enum class lasting_fault : std::uint8_t {
  none,
  slow_disk,
  cut_link,
  full_disk,
  wrong_clock,
  narrow_uplinks,
  unread,
  other_settings,
  moving_leader
};
inline constexpr auto lasting_names = std::to_array<std::string_view>(
    {"none", "lasting-slow-disk", "lasting-cut", "lasting-full-disk", "lasting-wrong-clock", "lasting-narrow",
     "lasting-unread", "lasting-settings", "lasting-elections"});
[[nodiscard]] constexpr std::string_view name_of(lasting_fault f) {
  return lasting_names[static_cast<std::size_t>(f)];
}

inline constexpr std::uint64_t small_quota_bytes = std::uint64_t{2} << 20;

struct load_plan {
  std::uint64_t clients = 4;
  std::uint64_t session_clients = 0; ///< clients with sessions, the first ones
  /// Connections that every second client uses for the client port; 0: all clients ask the nodes directly.
  std::uint64_t lines = 0;
  std::uint64_t api_clients = 0; ///< additional clients of etcd's API
  std::uint64_t informers = 0;   ///< clients that list keys through it and then watch them
  bool hoards_answers = false;   ///< clients in sessions rarely confirm their answers
  std::uint64_t keys = 5;
  std::uint64_t value_bytes_max = 64;
  bool similar_values = false;       ///< stores can pack them. Otherwise they are random
  std::uint64_t large_per_mille = 0; ///< puts with a value of up to large_bytes_max
  std::uint64_t large_bytes_max = std::uint64_t{1024} * 1024;
  bool skewed = false; ///< a few keys are requested much more often
  coro::duration
      burst{}; ///< phases in which all clients send at full speed, followed by equally long quiet phases; 0: evenly
  coro::duration think_most = std::chrono::milliseconds(30);
  coro::duration deadline_least = std::chrono::milliseconds(300);
  coro::duration deadline_most = std::chrono::seconds(2);
  std::uint64_t operations_max = 4000;
  std::chrono::milliseconds max_age{0}; ///< maximum age of stale reads; 0: unlimited
  // Relative frequency of each operation.
  std::uint64_t puts = 45;
  std::uint64_t deletes = 8;
  std::uint64_t gets = 20;
  std::uint64_t old_gets = 4;
  std::uint64_t stale_gets = 8;
  std::uint64_t txns = 12;
  std::uint64_t compacts = 2;
  std::uint64_t leases = 0; ///< grants, renewals, revocations and expiries of leases, which puts refer to
  bool fixed_lease = false; ///< one of them has a fixed id, which is granted and revoked repeatedly
  std::uint64_t watchers = 0;
  std::uint64_t keyspaces = 0; ///< besides `default`, with clients of their own
  bool backups = false;
  bool flood = false;         ///< one keyspace is flooded, and nothing else happens
  bool users = false;         ///< authentication is on. Tenants come and go, and the other clients are root
  bool drills = false;        ///< the run consists of drills
  bool timing_drills = false; ///< or of drills for measured timeouts

  /// Whether the run has clients of its own instead of the usual ones.
  [[nodiscard]] bool is_special() const { return flood || drills || timing_drills; }
  /// Hosts that are not nodes.
  [[nodiscard]] std::uint64_t hosts() const { return lines + api_clients + informers; }
};

/// See operator_acts.
enum class operator_act : std::uint8_t {
  none,
  restore,
  recover,
  empty_directories,
  damage_snapshots,
  delete_keyspace,
  remove_leader,
  rebuild
};
inline constexpr auto act_names = std::to_array<std::string_view>(
    {"none", "restore", "recover", "emptied", "damaged-snapshots", "deleted-keyspace", "removed-leader", "rebuild"});
[[nodiscard]] constexpr std::string_view name_of(operator_act a) {
  return act_names[static_cast<std::size_t>(a)];
}

/// A member that is added and removed, and never starts.
inline constexpr node_id without_machine(90);

/// The host of a clients' connection.
[[nodiscard]] constexpr host_id host_of_line(std::uint64_t line) {
  return 101 + line;
}

/// All parts of a run that the seed decides in advance: sizes, limits, timing, faults.
struct plan {
  std::uint64_t seed = 0;
  std::uint64_t nodes = 3;  ///< the first members
  std::uint64_t spares = 0; ///< nodes that may become members; 0: the members do not change
  coro::duration step_cost{};
  std::uint32_t lease_ticks = 0;         ///< for starts with leases
  std::uint64_t leases_per_mille = 0;    ///< starts with leases
  std::int64_t drift_most_per_mille = 0; ///< drift of a node's clock, in either direction
  bool staggered = true;                 ///< the members take snapshots at different times
  std::uint64_t absent = 0;              ///< members that are away until the cluster is healed
  coro::duration visit_cost{};           ///< for one visited record
  network_options network;
  std::optional<weather_options> weather{}; ///< until the cluster is healed
  worker_options log_worker;
  worker_options prepare_worker;
  worker_options snapshot_worker;
  storage::wal_options wal;
  node::group_options group;
  wire::transport_options transport;
  fault_weights faults;
  api::client_port::options port;
  std::uint64_t flips_a_start = 0;                                  ///< bits that are flipped on copies of the disk
  coro::duration fault_pause_most = std::chrono::milliseconds(400); ///< between two faults
  coro::duration line_pause_most = std::chrono::milliseconds(600);  ///< between two faults of clients' connections
  coro::duration clock_pause_most{};  ///< between two faults of nodes' clocks; 0: only drift
  bool machines_sleep = false;        ///< machines also sleep
  coro::duration garble_pause_most{}; ///< between two flipped bits on the way between nodes; 0: none
  coro::duration down_most = std::chrono::seconds(1);
  std::uint64_t crash_candidates_per_mille = 0; ///< new candidates and leaders that crash within milliseconds
  coro::duration change_pause_most = std::chrono::milliseconds(400);  ///< between two changes of members
  std::uint64_t split_changes_per_mille = 0;                          ///< changes that meet a partition
  coro::duration split_change_within = std::chrono::milliseconds(20); ///< after the request for the change
  std::uint64_t several_changes_per_mille = 0;                        ///< additional changes of several members
  load_plan load;
  coro::duration calm = std::chrono::milliseconds(500); ///< the quiet time at the end
  coro::duration trouble = std::chrono::seconds(6);     ///< the time with faults

  std::uint64_t edits_per_mille = 0; ///< restarts with an edited configuration file
  bool false_rows = false;           ///< a test changes the states that members hear from each other
  bool adds_witnesses = false;       ///< among new members; then no disk is lost
  bool only_adds = false;            ///< the members change in no other way
  bool first_witness = false;        ///< the last of the first members is a witness
  std::uint64_t fast_disks = 0;      ///< the first members, whose log is on a faster disk than log_worker describes
  std::uint64_t slow_member = 0;     ///< a member whose machine needs slow_times as long for everything; 0: none
  std::int64_t slow_times = 1;       ///< until the cluster is healed
  coro::duration hold_pause_most{};  ///< between two paused threads; 0: none
  std::uint64_t lost_newcomers_per_mille = 0; ///< changes after which a new member loses its disk
  lasting_fault lasting = lasting_fault::none;
  std::shared_ptr<const hotstuff_plan> charter{}; ///< null: the cluster uses Raft
  bool links = false;                             ///< it is a centre or a site
  std::uint64_t copy_limit_bytes = 0;             ///< for each copy during the faults; 0: the default
  bool learners = false;                          ///< most new members do not become voters by themselves
  bool small_quota = false;
  operator_act act = operator_act::none;
  bool locks = false;
  bool archives = false;
  bool maintenance = false; ///< etcd's maintenance and cluster calls
  bool xfs = false;         ///< a new file needs some free space
  bool routes = false;      ///< tenants arrive by port, server name and certificate
  bool closes_default = false;
  bool standby = false;      ///< a tenant moves to another cluster and back
  bool damages_ends = false; ///< the log of a member that is down loses its end, on one disk at a time
  host_id first_host = 1;    ///< a node's id is its host

  [[nodiscard]] bool has_groups() const { return load.keyspaces != 0 && group.groups > 1; }
  [[nodiscard]] bool lies(node_id id) const { return charter && charter->on(id).lies; }
  /// For commands that pass no client port.
  [[nodiscard]] kv::caller direct_caller() const { return load.users ? kv::the_member_itself : kv::caller(); }
  /// HotStuff may need this much longer than Raft after a fault: its timeouts grow to ten seconds, and the liar may
  /// lead first.
  [[nodiscard]] coro::duration view_changes_most() const { return std::chrono::seconds(charter ? 90 : 0); }
  [[nodiscard]] bool changes_members() const { return spares != 0 && !charter; }
  /// Whether a stable majority must be served within failover_most(). This is not so if occasional slow writes may make
  /// elections fail, if slow disks or narrow lines delay members that catch up, if the voters change, if a witness
  /// may know more than the others, or if a voter may lack entries.
  [[nodiscard]] bool bounds_failover() const {
    const bool stalls =
        log_worker.stall_per_mille + prepare_worker.stall_per_mille + snapshot_worker.stall_per_mille != 0;
    const bool slow = log_worker.most > election_timeout() / 2 || slow_member != 0;
    return !changes_members() && !first_witness && !damages_ends && !stalls && !slow &&
           snapshot_worker.per_mib == coro::duration::zero() && network.slow_per_mille == 0 &&
           network.bytes_a_second == 0 && !weather && lasting != lasting_fault::narrow_uplinks &&
           act == operator_act::none;
  }
  [[nodiscard]] coro::duration failover_most() const;
  /// The longest sync once the lasting fault has begun.
  [[nodiscard]] coro::duration lasting_sync() const {
    return lasting == lasting_fault::slow_disk ? std::chrono::seconds(1) : log_worker.most;
  }
  /// The options of that member's log worker.
  [[nodiscard]] worker_options log_worker_of(node_id id) const {
    return id.value() <= fast_disks ? worker_options() : log_worker;
  }
  /// The maximum time for one election.
  [[nodiscard]] coro::duration election_timeout() const { return 2 * patience_most(); }
  [[nodiscard]] bool measures_timing() const { return group.timing.mode == client::timing_mode::measured; }
  /// The upper bound of every node's patience.
  [[nodiscard]] coro::duration patience_most() const {
    const coro::duration configured = group.tick * group.raft.election_ticks;
    return measures_timing() ? std::max<coro::duration>(configured, group.timing.most) : configured;
  }
};

/// Describes the plan in a trace.
[[nodiscard]] std::string describe(const plan& p);

[[nodiscard]] plan draw_plan(const seeds& s);

} // namespace quorumd::sim
