#pragma once

#include "consensus/raft/configurations.hpp"
#include "consensus/raft/core.hpp"
#include "consensus/raft/entry_log.hpp"
#include "consensus/raft/follower_progress.hpp"
#include "consensus/raft/load_slot.hpp"
#include "consensus/raft/random.hpp"
#include "consensus/raft/roles.hpp"
#include "consensus/raft/writes.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::raft {

/// The core's internal state. Its functions are grouped by topic, one file for each. After each input, take() can
/// compute everything that is due.
struct core::state {
  state(options o, initial_state s);

  // --- state.cpp: small questions
  [[nodiscard]] follower_progress* peer(node_id id);
  [[nodiscard]] const follower_progress* peer(node_id id) const;
  [[nodiscard]] const configuration& members() const { return configs.current(); }
  [[nodiscard]] leader_role* leading() { return std::get_if<leader_role>(&role); }
  [[nodiscard]] const leader_role* leading() const { return std::get_if<leader_role>(&role); }
  [[nodiscard]] node_id known_leader() const;
  [[nodiscard]] soft_state soft() const;
  [[nodiscard]] bool promotable() const;
  [[nodiscard]] bool disk_stalled() const;
  [[nodiscard]] bool hard_state_in_flight() const { return hard_dirty || writes.hard(); }
  /// Whether this node may have forgotten entries or votes that matter to a log with this end. Its own log has lost
  /// its end; or it joined with an empty disk, and an earlier node may have had its id. A log that holds the entry by
  /// which it joined no longer depends on the earlier node.
  [[nodiscard]] bool has_forgotten(log_index last, quorumd::term last_term) const;
  /// Whether a vote for the candidate in this term waits to be sent until it is durable.
  [[nodiscard]] bool grant_waits(node_id candidate) const;
  void send(node_id to, message m) { leaving.push_back({to, std::move(m)}); }
  /// Sends the message once the current term and vote are durable.
  void send_with_hard_state(node_id to, message m) { with_hard_state.push_back({to, std::move(m)}); }
  void learn_commit(log_index index, term of);
  void commit_to(log_index index);
  void trim_cache();
  void apply_done(log_index index);
  void compact(const snapshot_mark& mark, log_index keep_from);
  void load_done(std::uint64_t ticket, std::vector<entry> entries);

  // --- election.cpp
  void tick();
  [[nodiscard]] std::uint32_t quiet_ticks() const;
  void tick_leader(leader_role& l);
  [[nodiscard]] node_id faster_disk() const;
  void reset_election_timer();
  void set_timing(std::uint32_t patience_ticks, std::uint32_t heartbeat_ticks);
  void align_heartbeats(std::uint64_t tick);
  [[nodiscard]] std::uint32_t election_timeout() const;
  [[nodiscard]] std::uint32_t backoff() const;
  void forget_leader_soon(node_id peer);
  void pre_campaign();
  void campaign(bool transfer);
  void ask_for_vote(node_id voter);
  void self_vote_durable();
  void count_votes();
  void become_follower(term t, node_id leader);
  void become_leader();
  void step_down();
  void yield_to_term(quorumd::term later);
  void receive(node_id from, const vote_request& m);
  void receive_pre_vote(node_id from, const vote_request& m);
  void receive(node_id from, const vote_response& m);
  void receive(node_id from, const timeout_now& m);
  [[nodiscard]] bool in_lease() const;
  [[nodiscard]] bool promised() const { return now < promised_until; }
  [[nodiscard]] bool up_to_date(log_index last, term last_term) const;

  // --- follower.cpp
  [[nodiscard]] bool admit_leader(node_id from, term t);
  void tell_term(node_id to);
  void receive(node_id from, append_request& m);
  void receive(node_id from, const heartbeat& m);
  void receive(node_id from, const install_snapshot& m);
  [[nodiscard]] bool contradicts_commit(log_index index, term of) const;
  [[nodiscard]] log_index contradiction_in(const append_request& m) const;
  void withdraw();
  void accept(node_id from, append_request& m);
  void refuse(node_id from, const append_request& m);
  void acknowledge(node_id to, log_index match, std::uint64_t round);

  // --- replication.cpp
  [[nodiscard]] boost::system::result<proposed, propose_error> propose(std::span<proposal> batch);
  void receive(node_id from, const append_response& m);
  void time_write(follower_progress& p) const;
  void receive(node_id from, const heartbeat_response& m);
  void take_promise(follower_progress& p, const heartbeat_response& m);
  [[nodiscard]] follower_progress* answered(node_id from, term t, std::uint64_t round);
  [[nodiscard]] log_index acknowledged_by_quorum() const;
  [[nodiscard]] log_index held_with_data(node_id voter) const;
  [[nodiscard]] bool witnessed(node_id id) const;
  void look_at_laggards(leader_role& l);
  void advance_commit();
  bool transfer(node_id to);
  void tell_transferee();
  void yield_election(const leader_role& l);
  [[nodiscard]] node_id transfer_target(std::span<const node_id> except = {}) const;
  [[nodiscard]] bool heard_lately(const follower_progress& p) const;
  void lead(ready& out);
  void replicate(follower_progress& p, ready& out);
  bool send_append(follower_progress& p, ready& out);
  void send_heartbeat(follower_progress& p, ready& out, bool is_notice);
  [[nodiscard]] log_index sendable(const follower_progress& to) const;
  void send_notice(follower_progress& p, ready& out);
  [[nodiscard]] log_index noticeable(const follower_progress& p) const;
  [[nodiscard]] bool notice_due(const follower_progress& p) const;
  [[nodiscard]] bool work_due(const follower_progress& p) const;

  // --- member_changes.cpp
  [[nodiscard]] boost::system::result<proposed, change_error> change_members(configuration target,
                                                                             std::span<const std::byte> details);
  [[nodiscard]] change_error leave_joint();
  void append_configuration(const configuration& next, std::span<const std::byte> details);
  void configuration_changed();
  void rebuild_peers();
  void finish_change();
  void release_departed(leader_role& l);

  // --- reads.cpp
  void read_index(read_context context);
  void receive(node_id from, const read_index_request& m);
  void receive(node_id from, const read_index_response& m);
  void register_read(node_id from, read_context context);
  void answer_read(const pending_read& r, bool ok, log_index index);
  void begin_rounds(leader_role& l);
  void finish_rounds();
  [[nodiscard]] std::uint64_t lease_until() const;
  [[nodiscard]] bool lease_holds() const;
  void fail_led_reads();
  void fail_forwarded_reads();
  void expire_forwarded_reads();

  // --- output.cpp
  void take(ready& out);
  void persist(ready& out);
  void release(ready& out);
  void release_acknowledgement(ready& out);
  [[nodiscard]] write_number acknowledgement_waits_for() const;
  void hand_out_committed(ready& out);
  [[nodiscard]] bool has_ready() const;
  [[nodiscard]] bool committed_due() const;
  [[nodiscard]] bool needs_write() const {
    return hard_dirty || commit_wanted || installing || handed_to_disk < log.last_index();
  }

  // --- constant
  const options opt;

  // --- persistent state in the sense of the paper
  quorumd::term current_term;
  node_id vote;
  bool hard_dirty = false;    ///< changed since the last write was handed out
  bool commit_wanted = false; ///< see core::save_commit()
  entry_log log;
  configurations configs;
  log_position lost; ///< see initial_state
  bool withdrawn;    ///< see core::withdraw()

  // --- volatile
  any_role role;
  log_index commit;
  snapshot_mark snapshot;               ///< the newest snapshot
  std::vector<node_id> witnesses;       ///< members without data, in any order
  std::vector<node_id> unfit;           ///< see core::set_unfit
  std::vector<follower_progress> peers; ///< all other members, sorted by id; on a leader also departing ones
  random_source random;
  std::uint64_t now = 1;          ///< ticks since the start
  std::uint64_t election_due = 0; ///< the tick at which a follower campaigns
  std::uint64_t leader_heard = 0; ///< the tick of the leader's last message
  quorumd::term led_term;         ///< the newest term whose leader this node knew, or the term at the start
  std::uint64_t yields_until = 0; ///< until this tick, this node leaves the election to its successor
  std::uint64_t yield_ticks = 0;  ///< how long it last did so
  std::uint64_t promised_until;   ///< until this tick, this node helps no other node become leader
  std::uint64_t clock_us = 0;     ///< the owner's clock
  std::uint32_t ticks_owed = 0;   ///< ticks that have passed by that clock and are not counted yet

  // --- timing, in ticks
  std::uint32_t patience = opt.election_ticks;
  std::uint32_t heartbeat_interval = opt.heartbeat_ticks;
  bool witnesses_ignored = false;
  bool notices_held = false; ///< see core::hold_notices
  bool punctual = false;     ///< heartbeats promise when the next one leaves

  // --- persisting
  write_tracker writes;
  log_index handed_to_disk;                ///< entries up to here were handed out in a write
  std::optional<snapshot_mark> installing; ///< goes into the next write

  // --- applying
  log_index handed_to_apply;
  log_index applied;
  log_index apply_barrier; ///< index of an installed snapshot; nothing is handed out until it is applied; 0: none
  load_slot apply_load;
  std::uint64_t last_ticket = 0;

  // --- output that waits for the next take() or for a write
  struct acknowledgement {
    node_id to;
    log_index match;
    std::uint64_t round = 0;
  };
  struct held_message {
    write_number until;
    outgoing what;
  };
  std::vector<outgoing> leaving;
  std::vector<outgoing> with_hard_state;
  std::optional<acknowledgement> ack; ///< everything accepted since the last take()
  std::vector<held_message> held;     ///< messages that wait for writes of earlier outputs
  std::vector<read_state> answered_reads;
  soft_state told_soft;
  bool told_configuration = true; ///< whether an output has announced the configuration in force

  struct forwarded_read {
    read_context context;
    std::uint64_t since = 0;
  };
  std::vector<forwarded_read> forwarded; ///< sent to the known leader
};

} // namespace quorumd::raft
