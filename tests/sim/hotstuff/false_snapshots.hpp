#pragma once

#include "tests/sim/hotstuff/liar_context.hpp"

#include <map>
#include <optional>

namespace quorumd::sim {

/// Reports and serves changed copies of the liar's snapshots. Their checksums are right.
class false_snapshots {
 public:
  explicit false_snapshots(liar_context& c)
      : context_(c) {}

  /// Changes a report that is about to leave.
  void falsify(node::member_report& r);
  /// Whether a false file takes the place of the node's.
  [[nodiscard]] bool replaces(hotstuff::block_height h) const { return files_.contains(h); }
  void serve(node_id to, const node::piece_request& r);

 private:
  struct false_file {
    node::snapshot_summary claimed;
    hotstuff::bytes bytes;
  };

  [[nodiscard]] std::optional<false_file> forge(const node::snapshot_summary& real);
  void change(std::vector<std::byte>& block, bool of_ledger);

  liar_context& context_;
  hotstuff::block_height real_;    ///< the node's last report
  hotstuff::block_height claimed_; ///< the file that stands for it; 0: none
  std::map<hotstuff::block_height, false_file> files_;
};

} // namespace quorumd::sim
