#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/raft/load_slot.hpp"
#include "consensus/raft/ring.hpp"
#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::raft {

/// The unacknowledged appends to one follower. Their number and bytes are bounded.
class append_window {
 public:
  append_window(std::uint32_t appends_max, std::size_t bytes_max)
      : appends_max_(appends_max)
      , bytes_max_(bytes_max) {}

  [[nodiscard]] bool full() const { return appends_.size() >= appends_max_ || bytes_ >= bytes_max_; }
  [[nodiscard]] std::size_t size() const { return appends_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  void add(log_index last, std::size_t bytes) {
    appends_.push_back({last, bytes});
    bytes_ += bytes;
  }
  /// The follower has everything up to `match`.
  void free_to(log_index match) {
    while (!appends_.empty() && appends_.front().last <= match) {
      bytes_ -= appends_.front().bytes;
      appends_.pop_front();
    }
  }
  void clear() {
    appends_.clear();
    bytes_ = 0;
  }

 private:
  struct in_flight {
    log_index last;
    std::size_t bytes = 0;
  };
  ring<in_flight> appends_;
  std::size_t bytes_ = 0;
  std::uint32_t appends_max_;
  std::size_t bytes_max_;
};

/// The leader's knowledge of one follower. As long as the leader does not know where the logs match, it sends one
/// append at a time (probe). Then it sends appends without waiting for answers, within the window (replicate). A
/// follower that needs compacted entries gets a snapshot, and no appends meanwhile.
class follower_progress {
 public:
  using state_type = decltype(peer_progress::state);

  follower_progress(node_id peer, std::uint32_t appends_max, std::size_t bytes_max)
      : window(appends_max, bytes_max)
      , id_(peer) {}

  /// A new leader knows nothing of its followers, so it probes at the end of its log.
  void reset(log_index last);
  /// Everything up to `match` is durable at the follower. `first_kept` is the leader's first kept index.
  void accepted(log_index match, log_index first_kept);
  /// The follower lacks the entry at `rejected`, and `hint` may be the next one to send. Returns false if the refusal
  /// is stale, because it answers an append that was superseded (case 47).
  [[nodiscard]] bool refused(log_index rejected, log_index hint);
  /// An append with entries up to `last` was sent. For an append without entries, `last` is next - 1.
  void sent(log_index last, std::size_t bytes);
  /// Starts to probe from `next`, with at most one unanswered append.
  void become_probe(log_index next);
  /// The follower needs a snapshot, which will bring it at least to `pending`.
  void become_snapshot(log_index pending);
  /// The driver reports the end of the snapshot transfer (case 55). `has` is the snapshot's index, if known. It may be
  /// higher than `pending`.
  void snapshot_ended(bool success, log_index has = {});
  /// Sent appends may be lost.
  void unreachable();
  /// The follower answered a heartbeat. So the leader may send another probe, and checks whether unacknowledged appends
  /// were lost. On a slow line a heartbeat may overtake earlier appends.
  void heartbeat_answered();
  /// The next heartbeat is due at this tick. Returns false if the follower needs none, because appends and
  /// acknowledgements have been exchanged since the last one, up to now.
  [[nodiscard]] bool needs_heartbeat(std::uint64_t now);

  [[nodiscard]] node_id id() const { return id_; }
  [[nodiscard]] log_index match() const { return match_; }
  [[nodiscard]] log_index next() const { return next_; }
  [[nodiscard]] state_type state() const { return state_; }
  /// Whether appends must wait, for example for the answer to a probe.
  [[nodiscard]] bool paused() const;
  /// Whether an append is due even without entries. It finds where the logs match, or whether an append was lost.
  [[nodiscard]] bool wants_probe() const { return state_ == state_type::probe ? !probe_sent_ : check_due_; }
  /// Whether the next probe repeats one. The entries of the first one may still be on their way.
  [[nodiscard]] bool probes_again() const { return state_ == state_type::probe && probes_again_; }

  append_window window;
  load_slot load;

  // --- kept for the leader, which alone changes them
  bool writable = true;       ///< the stream has room
  bool heard = false;         ///< the follower answered since this leadership began
  std::uint64_t heard_at = 0; ///< the tick of the last answer
  std::uint64_t round = 0;    ///< the highest quorum round that it answered
  std::uint64_t lease_us = 0; ///< by the leader's clock, the follower's promise ends then; 0: no promise
  std::uint64_t near_at = 0;  ///< the last tick at which it was near the log's end; only with witnesses
  /// The ticks that the follower needed for the newest write that it acknowledged before the leader's own disk finished
  /// it.
  std::uint64_t write_ticks = 0;
  log_index commit_told; ///< the highest commit index that was sent to it
  bool heartbeat_due = false;

 private:
  node_id id_;
  log_index match_;
  log_index next_ = log_index(1);
  state_type state_ = state_type::probe;
  bool probe_sent_ = false;
  bool probes_again_ = false;
  bool probe_allowed_ = false; // set by the last periodic heartbeat
  bool check_due_ = false;
  log_index match_at_heartbeat_;
  log_index pending_snapshot_;
};

} // namespace quorumd::raft
