#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/raft/snapshots/consensus_view.hpp"

#include <vector>

namespace quorumd::node {

/// A Raft core as snapshots see it.
class raft_view final : public consensus_view {
 public:
  /// `joined_at`: see raft::options.
  raft_view(raft::core& core, log_index joined_at)
      : core_(core)
      , joined_at_(joined_at) {}

  [[nodiscard]] log_index commit() const override { return core_.commit(); }
  [[nodiscard]] log_index last_index() const override { return core_.last_index(); }
  [[nodiscard]] log_index first_index() const override { return core_.first_index(); }
  [[nodiscard]] log_index persisted_index() const override { return core_.persisted_index(); }
  [[nodiscard]] term current_term() const override { return core_.hard().term; }
  [[nodiscard]] node_id leader() const override { return core_.soft().leader; }
  [[nodiscard]] std::vector<follower> followers() const override;
  [[nodiscard]] bool knows_members_at(log_index index) const override { return index >= joined_at_; }
  [[nodiscard]] snapshot_mark mark_at(log_index index) const override;
  void compacted(const snapshot_mark& mark, log_index keep_from) override { core_.compacted(mark, keep_from); }
  void snapshot_sent(node_id to, bool success, log_index has) override { core_.snapshot_sent(to, success, has); }
  void snapshot_received(node_id leader, term of, const snapshot_mark& mark) override {
    core_.step(leader, raft::install_snapshot{.term = of, .mark = mark});
  }

 private:
  raft::core& core_;
  const log_index joined_at_;
};

} // namespace quorumd::node
