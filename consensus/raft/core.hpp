#pragma once

#include "consensus/raft/message.hpp"
#include "consensus/raft/ready.hpp"
#include "consensus/types/log_position.hpp"

#include <boost/assert/source_location.hpp>
#include <boost/system/result.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::raft {

struct options {
  group_id group{1};
  node_id self;
  std::uint64_t seed = 1; ///< seed of the random election timeouts
  /// A leader's first entry holds 8 bytes that follow from the seed and the term. With a random seed, they tell equal
  /// terms of two histories apart.
  bool names_terms = false;

  /// Set for a node that joined with an empty disk. The leader of `joined_term` told it the members as of the committed
  /// entry `joined_at`. In earlier entries its id may stand for an earlier node, whose votes and acknowledgements this
  /// node does not know. So this node follows no leader of an older term, votes only for candidates that hold the
  /// entry, and campaigns only once it holds the entry itself.
  log_index joined_at;
  term joined_term;

  bool witness = false; ///< holds no data, so it votes and never leads (see set_witnesses)

  /// The patience until set_timing() changes it. The rules that are not about the leader's life always use this value.
  std::uint32_t election_ticks = 30;
  std::uint32_t heartbeat_ticks = 5; ///< until set_timing() changes it
  /// A leader steps down if its disk finishes no write for longer than this, and another voter's disk is at least four
  /// times as fast (case 29).
  std::uint32_t disk_stall_ticks = 60;

  std::size_t append_bytes_max = std::size_t{256} * 1024; ///< entries in one append; a larger entry is sent alone
  std::uint32_t inflight_appends_max = 256;               ///< unanswered appends to one follower
  std::size_t inflight_bytes_max = std::size_t{8} * 1024 * 1024;
  std::size_t uncommitted_bytes_max =
      std::size_t{64} * 1024 * 1024;                           ///< uncommitted entries; further proposals are refused
  std::size_t cache_bytes_max = std::size_t{32} * 1024 * 1024; ///< applied entries that stay in memory
  /// Durable entries that stay in memory until they are applied. Older ones are read back from the log.
  std::size_t backlog_bytes_max = std::size_t{32} * 1024 * 1024;
  std::size_t committed_bytes_max = std::size_t{4} * 1024 * 1024; ///< entries handed out and not applied yet

  /// Duration of read leases (thesis §6.4.1); 0: no leases. With each answer to a heartbeat, a follower promises for
  /// this long not to help another node become leader. A leader with promises from a quorum answers reads at once.
  /// Clocks may run up to 5% fast or slow.
  std::uint32_t lease_ticks = 0;
  std::uint32_t promised_ticks = 0; ///< a promise that this node made before it started may last for this long
  std::uint32_t tick_us = 10000;    ///< length of a tick

  bool auto_leave = true; ///< leave a joint configuration once it is committed; if false, the owner calls leave_joint()
};

/// The state that recovery found on disk.
struct initial_state {
  hard_state hard;
  snapshot_mark start;        ///< the log's entries follow it; index 0 for a new log, with the cluster's first members
  std::vector<term_run> runs; ///< the terms of the entries after the start
  std::vector<entry> configurations; ///< the entries of kind `members` after the start, ascending
  log_index last;                    ///< the last entry; start.index if there is none
  log_index commit;                  ///< the highest index known to be committed; between start.index and last
  log_index applied; ///< the last index that the state machine holds, so it is committed; between start.index and last
  /// The log has lost its end, and this node may have acknowledged entries up to here. Until its log reaches this
  /// position again, it does not campaign, and votes only for logs that reach it.
  log_position lost{};
  bool withdrawn = false; ///< see core::withdraw()
};

/// The reason why no core may start from this state, or nothing. Sound recovery never yields such a state.
[[nodiscard]] std::optional<std::string> validate(const initial_state& s);

enum class propose_error : std::uint8_t {
  none = 0,
  not_leader,   ///< soft() names the leader
  transferring, ///< leadership is being handed over
  too_much,     ///< uncommitted_bytes_max is reached: try later
};

/// The error in words.
[[nodiscard]] const char* describe(propose_error error);
/// For result<T, propose_error>::value().
[[noreturn]] void throw_exception_from_error(propose_error error, const boost::source_location& where);

/// The reason why a change of the members was refused.
enum class change_error : std::uint8_t {
  none = 0,
  not_leader,
  transferring, ///< leadership is being handed over
  not_ready,    ///< the leader has not committed an entry of its own term yet (case 66)
  pending,      ///< another change is not complete yet
  invalid,      ///< no voters, too many, or out of order
};

/// The error in words.
[[nodiscard]] const char* describe(change_error error);
/// For result<T, change_error>::value().
[[noreturn]] void throw_exception_from_error(change_error error, const boost::source_location& where);

/// The position of a proposed batch in the log: its entry i has this term and index first + i.
struct proposed {
  quorumd::term term;
  log_index first;
};

/// For status and metrics.
struct peer_progress {
  node_id id;
  log_index match;
  log_index next;
  enum class state : std::uint8_t { probe, replicate, snapshot } state = state::probe;
  bool recently_active = false;
};

/// The Raft state of one group: elections with pre-vote and check-quorum, replication, the commit rule, ReadIndex,
/// snapshots, leadership transfer (Ongaro's thesis). It does no I/O and has no clock, logging or threads. Its random
/// numbers come from a seed. So the same inputs give the same outputs.
///
/// The driver calls the inputs, then take(), and carries out the output as `ready` describes. Several inputs may
/// precede one take(). The core then merges their outputs: one acknowledgement covers everything that one write covers.
/// The core never waits for a write. It accepts further inputs, and holds back messages until the write that they
/// depend on is durable.
///
/// A broken invariant aborts the process.
class core {
  friend struct core_probe; ///< for tests: copies a core and reads its whole state

 public:
  /// The state must pass validate().
  core(options o, initial_state s);
  ~core();
  core(const core&) = delete;
  core& operator=(const core&) = delete;

  // --- inputs -------------------------------------------------------------------------------------------------
  /// Time passed by one tick (10 ms in production).
  void tick();
  /// Sets the owner's clock, in microseconds since an arbitrary moment. It never goes back. At a call of read_index()
  /// it must not be earlier than the client's request. Only leases use it. `ticks_owed` is the number of ticks that
  /// have passed by this clock and that tick() has not counted yet.
  void set_clock(std::uint64_t us, std::uint32_t ticks_owed = 0);
  /// Sets the patience and the interval of this node's heartbeats. A follower campaigns after one to two times its
  /// patience without the leader, and refuses votes before. A leader steps down after that time without a quorum. The
  /// patience is never below the lease. From the first call on, each heartbeat promises when the next one leaves, and
  /// none is left out.
  void set_timing(std::uint32_t patience_ticks, std::uint32_t heartbeat_ticks);
  /// As leader: brings the next heartbeat forward to a tick whose number is a multiple of the interval. So the
  /// heartbeats of several groups leave together. `tick` is the number of the last one, on the groups' common clock.
  void align_heartbeats(std::uint64_t tick);
  /// The number of coming ticks that only count, unless another input arrives. The owner need not wake for them.
  [[nodiscard]] std::uint32_t quiet_ticks() const;
  /// Handles a message of another node. The codec has checked that terms and indexes are at most number_max, and that
  /// the entries of an append are dense and ascending. The handshake has checked that the sender belongs to the
  /// cluster. This node's configuration may lack the sender, because it may be old (thesis §4.1).
  void step(node_id from, message m);
  /// Appends all commands or none. Seals them (moves from them) only on success.
  [[nodiscard]] boost::system::result<proposed, propose_error> propose(std::span<proposal> batch);
  /// Makes the target's voters and learners the members. If the voters change, this passes through a joint
  /// configuration (thesis §4.3), which the leader leaves once it is committed. `details` belongs to the owner. It is
  /// stored in the new entry, and also in the entry that leaves the joint configuration, unless the log no longer holds
  /// the first one by then. A leader that is no longer a voter steps down at the end.
  [[nodiscard]] boost::system::result<proposed, change_error> change_members(configuration target,
                                                                             std::span<const std::byte> details);
  /// Leaves a committed joint configuration. For options without auto_leave.
  [[nodiscard]] change_error leave_joint();
  /// Sets the witnesses: the members that store terms and indexes, but no data. They vote and acknowledge, but never
  /// lead. The leader sends them only entries that a continuing voter with data holds durably.
  ///
  /// An entry that only the leader and witnesses hold is not committed while another voter with data keeps up, which
  /// means that it answers and was near the log's end within an election timeout. Otherwise the loss of one disk could
  /// lose the entry.
  void set_witnesses(std::vector<node_id> ids);
  /// While set, this node neither becomes nor stays leader by the help of witnesses, and sends them only committed
  /// entries. So a member with data that cannot reach this node can still win their votes.
  void ignore_witnesses(bool ignored);
  /// Sets the members that should not lead, such as corrupt ones. The leader never hands leadership to them.
  void set_unfit(std::vector<node_id> ids);
  /// While set, followers learn of commits only from appends and regular heartbeats. For an owner that expects to
  /// propose again at once.
  void hold_notices(bool held);
  /// Another node knows that the entry with this index and term is committed. If this log has the entry, it is
  /// committed here too.
  void learn_commit(log_index index, term of);
  /// The next output has a write, even if it only stores the commit index. Usually that index waits for other writes.
  void save_commit();
  /// Requests a linearizable read (thesis §6.4). The answer is a read_state, in the next ready or a later one. A
  /// follower asks the leader. If it knows no leader, the answer is not ok.
  void read_index(read_context context);
  /// Bytes of the uncommitted entries that this node proposed as leader.
  [[nodiscard]] std::size_t uncommitted_bytes() const;
  /// Bytes of the log's newest entries, which are in memory. Durable and committed entries take at most the larger of
  /// backlog_bytes_max and cache_bytes_max. Applied entries take at most cache_bytes_max.
  [[nodiscard]] std::size_t cached_bytes() const;
  /// Hands leadership to the member after it has caught up (thesis §3.10). Gives up after an election timeout. Returns
  /// false, without effect, if this node does not lead or the member cannot.
  bool transfer_leadership(node_id to);
  /// The best target for a transfer: the voter with the highest match that answered lately. Never a witness, an unfit
  /// member or one of `except`. 0 if there is none.
  [[nodiscard]] node_id transfer_target(std::span<const node_id> except = {}) const;
  /// Starts an election at once, with a pre-vote.
  void campaign();
  /// The leader lacks entries that this follower knows as committed, so other members have lost writes, and this log
  /// may be the only copy. From now on, the core ignores all messages and does not campaign. It withdraws by itself if
  /// a leader has committed another entry at such an index. The owner must remember that across restarts.
  void withdraw();

  /// Write n and all earlier writes are durable.
  void persisted(write_number n);
  /// The state machine has applied everything up to index.
  void applied(log_index index);
  /// The answer to a load_request.
  void loaded(std::uint64_t ticket, std::vector<entry> entries);
  /// A snapshot exists that covers all entries up to the mark, which are applied. The core may forget the entries
  /// before `keep_from`. The driver truncates the log itself.
  void compacted(snapshot_mark mark, log_index keep_from);
  /// The transfer of a snapshot to the member ended. On success, the member's driver has acknowledged it. `has` is the
  /// snapshot's index, if known. The log may have been compacted up to there meanwhile.
  void snapshot_sent(node_id to, bool success, log_index has = {});
  /// The member was replaced by an empty node: forget its acknowledgements. Committed entries stay committed.
  void replaced(node_id member);
  /// Messages to the member may have been lost, so the core probes it again.
  void unreachable(node_id peer);
  /// The stream to the member is full, or has room again. While it is full, the core sends it no appends.
  void set_writable(node_id peer, bool writable);
  /// A new stream to the member is open and has room.
  void stream_began(node_id peer);
  /// The stream to the member broke. If the member was the leader, this node forgets it and its lease, and starts a
  /// pre-vote after a short random delay.
  void stream_reset(node_id peer);

  // --- output -------------------------------------------------------------------------------------------------
  /// Moves all output that is due into `out`, which must be empty.
  void take(ready& out);
  /// Whether take() would return any output.
  [[nodiscard]] bool has_ready() const;

  // --- state --------------------------------------------------------------------------------------------------
  [[nodiscard]] const options& settings() const { return settings_; }
  [[nodiscard]] group_id group() const { return settings_.group; }
  [[nodiscard]] node_id self() const { return settings_.self; }
  [[nodiscard]] soft_state soft() const;
  [[nodiscard]] bool has_withdrawn() const;
  [[nodiscard]] hard_state hard() const;
  [[nodiscard]] log_index commit() const;
  [[nodiscard]] log_index last_index() const;
  [[nodiscard]] log_index first_index() const; ///< the first index of the kept log
  [[nodiscard]] log_index persisted_index() const;
  /// The term at an index of the kept log or at its start; 0 beyond its end.
  [[nodiscard]] term term_at(log_index index) const;
  /// The configuration in force: that of the newest entry of kind `members`, committed or not.
  [[nodiscard]] const configuration& members() const;
  /// The configuration that was in force at an index of the kept log, or at its start.
  [[nodiscard]] const configuration& members_at(log_index index) const;
  /// The entry that holds members(); null if it precedes the kept log.
  [[nodiscard]] const entry* members_entry() const;
  /// Whether the configuration in force is joint or not committed yet.
  [[nodiscard]] bool changing_members() const;
  [[nodiscard]] std::vector<peer_progress> progress() const;
  /// The time, by the owner's clock, until which this leader may answer reads without asking a quorum. 0 if it may not.
  [[nodiscard]] std::uint64_t lease_until_us() const;
  /// Whether the lease is valid now.
  [[nodiscard]] bool lease_holds() const;

 private:
  struct state;
  const options settings_;
  std::unique_ptr<state> state_;
};

} // namespace quorumd::raft
