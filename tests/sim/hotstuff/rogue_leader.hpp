#pragma once

#include "tests/sim/hotstuff/liar_context.hpp"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace quorumd::sim {

/// Takes over a view that the liar's node leads. It makes its own blocks, and certifies those that get a quorum.
class rogue_leader {
 public:
  explicit rogue_leader(liar_context& c)
      : context_(c) {}

  /// Whether the node's message must not leave, because this leader has taken over its view.
  [[nodiscard]] bool suppresses(const hotstuff::message& m);
  void take(node_id from, const hotstuff::vote& v);
  void take(node_id from, const hotstuff::batch_request& r);
  void take(const hotstuff::batch_ref& b);

 private:
  struct ballot {
    hotstuff::block_ref block;
    std::map<std::uint8_t, hotstuff::signature> votes{};
  };

  [[nodiscard]] bool holds(hotstuff::epoch_number e, hotstuff::view_number v) const;
  void consider(const hotstuff::proposal& p);
  void propose(hotstuff::round at, hotstuff::block_height height, const hotstuff::certificate& parent,
               const std::optional<hotstuff::timeout_certificate>& opener);
  void proceed();
  void twist(std::vector<hotstuff::batch_ref>& batches, const node::core_driver& driver);

  liar_context& context_;
  hotstuff::digest considered_{}; ///< the node's last block
  hotstuff::committee members_;
  hotstuff::view_number view_;
  std::uint64_t blocks_left_ = 0;
  node_id censored_;
  std::vector<ballot> ballots_;
  std::optional<hotstuff::certificate> high_; ///< no block carries it yet
  hotstuff::block_height height_;
  std::size_t empty_blocks_ = 0; ///< in a row
  std::vector<hotstuff::batch_ref> waiting_;
  std::deque<hotstuff::batch_ref> proposed_; ///< the latest
};

} // namespace quorumd::sim
