#pragma once

#include "consensus/hotstuff/availability.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace quorumd::hotstuff {

/// Tells the other members which batches this one holds, and whom it asks for those that their origin has not brought.
class receipt_writer {
 public:
  receipt_writer(const core_view& v, const availability& a)
      : view_(v)
      , known_(a) {}

  /// The member gets a whole receipt.
  void take(node_id from, const probe& p) { echoes_[from] = p.number; }
  /// Notes who has brought a batch. Returns whether that is its origin, or the member that was asked.
  [[nodiscard]] bool arrived(node_id from, const batch& b);
  /// Changes of light batches wait for a second, unless `at_once`.
  void send(bool at_once);
  [[nodiscard]] millis due() const;

 private:
  struct pull {
    std::uint64_t sequence = 0;
    node_id source;
    std::uint64_t attempts = 0;
    millis next_at = never;  ///< then the next holder is asked
    bool is_relayed = false; ///< the lane's last batch came from the source
  };
  /// A lane as the others know it.
  struct told {
    std::uint64_t counted = 0;
    std::vector<digest> ids;
    node_id asks;
  };

  /// The member to ask for the lane's next batches; 0: none.
  [[nodiscard]] node_id choose_source(const batch_pool::run& r);
  [[nodiscard]] static lane_receipt difference(const told& before, const batch_pool::run& r, node_id asks);
  void send_changes(bool at_once);

  const core_view& view_;
  const availability& known_;
  std::map<node_id, pull> pulls_; ///< by origin
  std::map<node_id, told> told_;  ///< by origin
  std::map<node_id, std::uint64_t> echoes_;
  millis tell_at_ = never;
};

} // namespace quorumd::hotstuff
