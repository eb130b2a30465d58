#pragma once

#include "consensus/hotstuff/types.hpp"
#include "daemon/ledger/annex.hpp"
#include "daemon/node/common/requests/pending_table.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/cluster_clock.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/node/hotstuff/side_messages.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// Signs the replies for which batches ask, when this member executes them. It sends each signature to the batch's
/// origin. Belongs to the group's loop.
class receipt_signer final : public block_runner::listener, private reply_sink {
 public:
  struct signed_reply {
    std::string statement;
    receipt::subject covered;
    receipt::share own;
  };

  receipt_signer(const turn_context& turn, node_id self, const hotstuff::crypto& keys, pending_table& pending,
                 peer_lanes& lanes, block_runner& runner, cluster_clock& clock)
      : turn_(turn)
      , self_(self)
      , keys_(keys)
      , pending_(pending)
      , lanes_(lanes)
      , runner_(runner)
      , clock_(clock) {}

  /// Signs the command that the runner is executing. Nothing: no receipt can be made for it.
  [[nodiscard]] std::optional<signed_reply> sign(node_id origin, std::span<const std::byte> command,
                                                 std::string_view nonce, const kv::reply& reply);
  /// The last signatures may have been lost with the stream.
  void stream_began(node_id member) const;

 private:
  struct job {
    ledger::signature_request asked;
    std::span<const std::byte> command; ///< the runner holds the batch
  };
  struct effort {
    std::size_t signatures = 0;
    std::size_t bytes = 0;
  };

  void batch_begins(const hotstuff::batch& b, log_index first, term of) override;
  void batch_applied(const hotstuff::batch&) override {}

  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to&, request_errc, std::string_view) override {}
  void flush() override {}
  [[nodiscard]] bool is_for_member() const override { return true; }

  [[nodiscard]] std::uint64_t now_ms();
  void send(node_id to, const receipt_share& s) const;

  const turn_context& turn_;
  const node_id self_;
  const hotstuff::crypto& keys_;
  pending_table& pending_;
  peer_lanes& lanes_;
  block_runner& runner_;
  cluster_clock& clock_;
  node_id origin_; ///< its batch runs
  std::vector<job> jobs_;
  hotstuff::block_height block_;
  std::map<node_id, effort> spent_; ///< for each origin in that block
  std::map<node_id, std::deque<receipt_share>> recent_;
};

} // namespace quorumd::node
