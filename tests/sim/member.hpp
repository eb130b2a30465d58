#pragma once

#include "tests/sim/checkers/patience_checker.hpp"
#include "tests/sim/cluster.hpp"

#include <map>
#include <optional>

namespace quorumd::sim {

/// One node of the cluster across its starts: its disk, its current process, and the test's knowledge about it.
class cluster::member final : public coro::fatal_hook,
                              public node::observer,
                              public wire::peer_observer,
                              public api::observer {
 public:
  enum class phase : std::uint8_t { down, up, crashing, ending };

  member(cluster& c, node_id i, prng p)
      : owner(c)
      , id(i)
      , disk(c.clock_, i.value(), p) {
    disk.memory().set_on_freed([this](const std::string& path) { freed_by_closing(path); });
  }

  // --- events of the node ---
  void fatal(coro::fatal_cause cause, const std::string& reason) override;
  void role_changed(const raft::soft_state& s) override;
  void entry_applied(const entry& e, const kv::store&) override;
  void snapshot_taken(log_index index, std::uint64_t) override;
  void snapshot_installed(log_index index) override;
  void member_refused(node_id who, const std::string& why) override;
  void space_changed(bool accepting, const std::string& detail) override {
    note(accepting ? "has space again" : detail);
    if (!accepting) ++owner.counters_[counter::full_disks];
  }
  void corrupt(const std::string& why) override {
    if (!why.empty() && !owner.plan_.false_rows)
      owner.complain("n" + std::to_string(id.value()) + " found its state corrupt: " + why);
  }
  void group_changed(group_id in, const std::string& what) override {
    tell(told::topic::member, "in group " + std::to_string(in.value()) + ": " + what);
  }
  void group_trouble(group_id in, const std::string& what) override {
    group_changed(in, what);
    if (what.starts_with("this member is corrupt")) corrupt(what);
  }
  void patience_changed(std::chrono::microseconds before, const client::timing_report& t) override;
  void snapshot_failed(const std::string& why) override { note("snapshot failed: " + why); }
  void snapshot_sending(node_id to, log_index index) override;
  void snapshot_send_ended(node_id to, log_index, const std::string& why) override;
  void snapshot_ordered(node_id by, node_id to, log_index at_least) override;
  void snapshot_order_ended(node_id by, node_id to, const std::string& why) override;
  void on_bad_frame(node_id, const std::string&, const std::string& why) override {
    // Flipped bits may damage a frame's length. Without them, only a long partition may delay a frame that much.
    const bool held_up = owner.plan_.garble_pause_most != coro::duration::zero() && why.ends_with("completely in time");
    if (owner.fabric_.counters().flipped_bits == 0 && !held_up)
      owner.complain("n" + std::to_string(id.value()) + " got a bad frame: " + why);
  }
  void bad_client(const std::string& remote, const std::string& why) override {
    if (owner.plan_.load.keyspaces != 0 && why.find("keyspace") != std::string::npos) return note("refuses: " + why);
    if (owner.fabric_.has_left(remote)) return note("hears nothing more of " + remote + ": " + why);
    owner.complain("n" + std::to_string(id.value()) + " takes " + remote + " for an invalid client: " + why);
  }
  void on_handshake_refused(node_id who, const std::string&, const std::string& why) override;

  void freed_by_closing(const std::string& path) const;
  void note(const std::string& text) const;
  /// Reports "n1 " and the text as an event of this moment, or as a condition that lasts from now on.
  void tell(told::topic t, const std::string& text) const;
  void begins(told::topic t, const std::string& text) const;
  void ends(told::topic t) const;
  [[nodiscard]] process_name name() const { return {id, starts}; }
  [[nodiscard]] node::raft_ordering& the_raft() { return proc->the_node().the_raft(); }
  [[nodiscard]] const node::applier& state() { return proc->the_node().the_keyspace().state(); }
  /// Whether that node is a voter, by this member's configuration.
  [[nodiscard]] bool votes(node_id who) const;

  cluster& owner;
  const node_id id;
  sim_disk disk;
  std::unique_ptr<process> proc;
  std::uint64_t starts = 0;
  phase now = phase::down;
  bool crashed = false;                   ///< and was not stopped
  bool outside = false;                   ///< its disk is empty, and it does not start before it joins a cluster
  bool impostor = false;                  ///< its disk was wiped, and it starts as if nothing had happened
  std::optional<node::introduction> told; ///< when it joined
  std::optional<edited_file> file;        ///< once it was edited
  coro::duration back_after{};
  coro::time_point left_at; ///< when it crashed or began to stop
  coro::time_point paused_until;
  coro::time_point clock_stands_until;
  coro::time_point disturbed_at;
  coro::time_point late_until; ///< after a sleep, answers may be late until then
  coro::time_point disk_slow_until;
  coro::time_point disk_full_until;
  std::uint64_t full_until = 0; ///< number of the disturbance that a timer ends
  std::uint64_t slow_until = 0;
  std::uint64_t pauses = 0;
  std::optional<coro::time_point> deaf_since; ///< since when it leads without hearing a quorum
  coro::time_point look_again;                ///< when to check that next
  std::map<node_id, coro::time_point> heard;  ///< when each member could last be heard

  // The last known state of the current process.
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
  patience_checker patience;
  coro::time_point look_at_patience_again;
  std::map<node_id, log_index> sending;         ///< snapshots under way
  node::snapshot_traffic sent;                  ///< snapshots sent by the current process, as counted so far
  log_index recovered;                          ///< commit index in its log when the current process started
  revision revision_before;                     ///< revision of the store before the next entry
  std::pair<bool, std::uint64_t> rights_before; ///< whether authentication is on, and the revision of the users
  /// The last change of rights that it applied, across starts.
  struct {
    log_index entry;
    incarnation data;
  } enforced;
  hard_state durable; ///< the newest term and vote known to be durable, across starts
};

} // namespace quorumd::sim
