#pragma once

#include "daemon/node/state/recovery/node_recovery.hpp"

namespace quorumd::sim {

class cluster;

/// Stands in for node::peer_fetcher, which blocks: it copies a snapshot from the disk of a running member.
class snapshot_lender final : public node::peer_repair {
 public:
  explicit snapshot_lender(cluster& c)
      : cluster_(c) {}

  [[nodiscard]] storage::result<void> repair_snapshot(const node::snapshot_place& place, log_index at_least,
                                                      const wire::transport_options&, const std::string&) override;
  [[nodiscard]] storage::result<void> repair_entries(std::span<const storage::lost_entry>,
                                                     const wire::transport_options&, const std::string&) override {
    return storage::error(storage::error_code::corrupt, {}, "no entry is damaged in a start of the simulator");
  }
  /// Whether a snapshot was wanted and did not arrive. A later start may get it.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  cluster& cluster_;
  bool has_failed_ = false;
};

} // namespace quorumd::sim
