#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/node/state/applier.hpp"

namespace quorumd::node {

/// Decides whether this member may answer from its own state. A new data directory begins with an empty state, which
/// would say "authentication is off" and "no such key" while the member replays the cluster's past.
///
/// The leader records a data directory in the log when it first meets it. So a state with that record has everything
/// that was committed before this directory existed. The record survives restarts, and so does the readiness.
class readiness {
 public:
  struct options {
    node_id self;
    incarnation data;                ///< this member's data directory; 0: any, because the first group has checked it
    log_index recovered;             ///< known committed at the start
    bool joined = false;             ///< this member was added to a running cluster
    bool lacks_entries = false;      ///< the log has lost its end, so the state may be older than it once was
    bool trusts_backup = true;       ///< a state without any record counts as that of a new cluster
    const readiness* root = nullptr; ///< another keyspace is ready when it has come as far as the root keyspace had to
  };
  readiness(const options& o, const applier& state)
      : options_(o)
      , state_(state)
      , restored_(o.trusts_backup && !o.joined && state.applied() && !state.members().has_records())
      , lacks_entries_(o.lacks_entries) {}

  /// The state has passed the entries that the log had lost.
  void caught_up() { lacks_entries_ = false; }

  /// Call it after entries were applied. True: the member has just become ready.
  bool look() {
    if (ready_ || lacks_entries_ || state_.applied() < options_.recovered) return false;
    if (const readiness* const first = options_.root)
      ready_ = first->ready_ && state_.applied() >= first->since_;
    else
      ready_ = restored_ || is_on_record();
    since_ = state_.applied();
    return ready_;
  }
  /// Once true, it stays true.
  [[nodiscard]] bool holds() const { return ready_; }
  [[nodiscard]] node_id self() const { return options_.self; }
  [[nodiscard]] bool joined() const { return options_.joined; }
  [[nodiscard]] log_index recovered() const { return options_.recovered; }
  /// Whether this member is one of the cluster's first, and started without a committed entry.
  [[nodiscard]] bool is_new_founder() const {
    return !options_.joined && !options_.recovered && !options_.lacks_entries;
  }

 private:
  [[nodiscard]] bool is_on_record() const {
    const auto recorded = state_.members().recorded(options_.self);
    return recorded && (!options_.data || recorded == options_.data);
  }

  const options options_;
  const applier& state_;
  const bool restored_; ///< the cluster began with this state, from a backup
  bool lacks_entries_;
  bool ready_ = false;
  log_index since_; ///< the state was here when it became ready
};

} // namespace quorumd::node
