#pragma once

#include "consensus/types/configuration.hpp"
#include "consensus/types/ids.hpp"

#include <vector>

namespace quorumd::node {

/// The consensus core as snapshots see it. Any core will do. Belongs to the group's loop.
class consensus_view {
 public:
  /// Another member, as the leader knows it.
  struct follower {
    node_id id;
    log_index match;         ///< its log equals the leader's up to here
    bool follows = false;    ///< the leader sends it entries, and no snapshot
    bool heard_from = false; ///< lately
  };

  virtual ~consensus_view() = default;
  [[nodiscard]] virtual log_index commit() const = 0;
  [[nodiscard]] virtual log_index last_index() const = 0;
  [[nodiscard]] virtual log_index first_index() const = 0; ///< the kept log begins here
  [[nodiscard]] virtual log_index persisted_index() const = 0;
  /// The newest term that this node knows, and the leader of it; 0: unknown.
  [[nodiscard]] virtual term current_term() const = 0;
  [[nodiscard]] virtual node_id leader() const = 0;
  /// As leader: the other members.
  [[nodiscard]] virtual std::vector<follower> followers() const = 0;

  /// Whether this node knows who the members were at that index. A node that joined was told of them as of a later one.
  [[nodiscard]] virtual bool knows_members_at(log_index index) const = 0;
  /// The mark of a snapshot that ends at an index of the kept log: with its term, and the members then.
  [[nodiscard]] virtual snapshot_mark mark_at(log_index index) const = 0;
  /// A durable snapshot covers the log up to the mark. Entries before `keep_from` are not needed any more.
  virtual void compacted(const snapshot_mark& mark, log_index keep_from) = 0;
  /// The transfer to the member has ended. `has`: the index of the snapshot that it has now, if that is known.
  virtual void snapshot_sent(node_id to, bool success, log_index has) = 0;
  /// A snapshot from the leader of that term is complete and durable. The core decides whether to install it.
  virtual void snapshot_received(node_id leader, term of, const snapshot_mark& mark) = 0;
};

} // namespace quorumd::node
