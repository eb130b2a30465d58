#pragma once

#include "consensus/hotstuff/fetch_plan.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/chain_log.hpp"
#include "daemon/node/hotstuff/core_driver.hpp"
#include "daemon/node/hotstuff/hotstuff_options.hpp"
#include "daemon/node/hotstuff/hotstuff_recovery.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>

namespace quorumd::node {

/// Brings a member that has lost committed data back to where it was, and only then starts its core. It continues a
/// snapshot with the member's own log, or else with certified blocks of the others. It has no signer and never writes
/// the journal, so the member keeps every promise. Belongs to the group's loop.
class state_repair final : private hotstuff::application {
 public:
  state_repair(const turn_context& turn, const charter_options& settings, chain_log& log, peer_lanes& lanes,
               block_runner& runner, core_driver& driver, std::optional<lost_state> lost);

  [[nodiscard]] bool is_active() const { return lost_.has_value(); }
  /// For the operator. Only while it is active.
  [[nodiscard]] std::string waits() const;
  /// As of the last block that the repair has committed.
  [[nodiscard]] const std::optional<ledger::book>& book() const { return book_; }
  /// Call it for each received snapshot. True: the log stays, because it has the next blocks. False: the caller
  /// replaces the log.
  [[nodiscard]] bool continues_log(hotstuff::block_height snapshot);
  /// Continues from this book: at the start, and after a snapshot.
  void start_from(const ledger::book& b);
  /// A message for the core, while the repair is active.
  void take(node_id from, std::span<const std::byte> message);
  void stream_lost(node_id id) { fetches_.forget(id); }
  void maintain();

 private:
  [[nodiscard]] bool accepts(const hotstuff::batch&) const override { return false; }
  [[nodiscard]] std::optional<hotstuff::committee> commit(const hotstuff::block& b) override;
  [[nodiscard]] hotstuff::origin_head head_of(node_id origin) const override { return book_->head_of(origin); }

  [[nodiscard]] bool has_arrived() const;
  [[nodiscard]] bool has_own_blocks() const;
  [[nodiscard]] coro::task<void> replay();
  void ask();
  /// False if the chain is not certified.
  [[nodiscard]] bool add(const hotstuff::chain& c);
  void finish();

  const turn_context& turn_;
  const charter_options& settings_;
  chain_log& log_;
  peer_lanes& lanes_;
  block_runner& runner_;
  core_driver& driver_;
  std::optional<lost_state> lost_;
  std::optional<ledger::book> book_;
  hotstuff::committee sources_; ///< the book's, at the last question
  hotstuff::fetch_plan fetches_;
  std::map<node_id, hotstuff::news> news_; ///< for the core, because an idle member does not repeat its news
  bool reads_ = false;
  bool stopped_ = false;
};

} // namespace quorumd::node
