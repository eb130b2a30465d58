#pragma once

#include "consensus/hotstuff/availability.hpp"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {

/// Sends this member's batches to all members, and other batches to those that ask. It sends a batch to a member again
/// only if the answer to a later probe shows its loss. So a slow network never causes a second copy.
class batch_sender {
 public:
  batch_sender(const core_view& v, const availability& a)
      : view_(v)
      , known_(a) {}

  void send_probe(std::vector<node_id> to);
  /// Call it once `availability` has the receipt.
  void take_echo(node_id from, const receipt& r);
  /// The member needs these batches for its vote. It gets the heavy ones, or the light ones.
  void supply(node_id to, const block& b, const batch_request& r, bool heavy);
  void send();
  [[nodiscard]] millis due() const { return probe_at_; }

 private:
  struct shipment {
    digest id{};
    std::uint64_t after_probe = 0;
  };
  /// By sequence number and receiver.
  using lane = std::map<std::pair<std::uint64_t, node_id>, shipment>;

  void send_once(std::vector<node_id> to, const batch_ref& b, bool is_light);
  void relay(node_id to, const batch_pool::run& r);
  void look_for_losses();

  const core_view& view_;
  const availability& known_;
  std::map<node_id, lane> sent_; ///< by origin
  std::uint64_t probes_ = 0;
  millis probe_at_ = never;
};

} // namespace quorumd::hotstuff
