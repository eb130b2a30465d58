#pragma once

#include "consensus/hotstuff/types.hpp"
#include "coro/loop.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/node/hotstuff/pledge_board.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Decides what this member's batches say about the end of the epoch (ledger/handover.hpp). Every function needs a
/// core. Belongs to the group's loop.
class own_annex {
 public:
  own_annex(coro::loop& loop, node_id self, const hotstuff::crypto& keys, peer_lanes& lanes, const core_driver& driver,
            const cluster_clock& clock, const pledge_board& pledges)
      : loop_(loop)
      , self_(self)
      , keys_(keys)
      , lanes_(lanes)
      , driver_(driver)
      , clock_(clock)
      , pledges_(pledges) {}

  /// Call it after the core's output.
  void observe();
  /// When a batch is needed for its annex alone.
  [[nodiscard]] coro::time_point due() const;
  /// For the next batch.
  [[nodiscard]] ledger::annex take();

 private:
  /// Empty unless they would end the epoch.
  [[nodiscard]] std::vector<ledger::pledge> enough_pledges() const;
  /// Whether a batch would commit at once, as far as this member can know.
  [[nodiscard]] bool commits() const;
  /// From when on this member asks for a new epoch.
  [[nodiscard]] coro::time_point rejoins_from() const;

  coro::loop& loop_;
  const node_id self_;
  const hotstuff::crypto& keys_;
  peer_lanes& lanes_;
  const core_driver& driver_;
  const cluster_clock& clock_;
  const pledge_board& pledges_;
  std::optional<std::uint64_t> enough_since_ms_; ///< by clock_; a later batch must commit first
  std::optional<ledger::lonely_timeout> timed_out_;
  coro::time_point timed_out_since_;
  coro::time_point said_at_; ///< the last annex that was not empty
};

} // namespace quorumd::node
