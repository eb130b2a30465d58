#pragma once

#include "consensus/hotstuff/core.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/cluster_clock.hpp"
#include "daemon/node/hotstuff/own_writes.hpp"

#include "daemon/node/common/requests/pending_table.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/group/batch_merger.hpp"
#include "daemon/node/keyspace/state_machine.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/handshake.hpp"
#include <cstddef>
#include <deque>
#include <optional>

namespace quorumd::node {

/// This member's batches, from their signature until they are applied. Each names the one before it, so several can be
/// under way. Belongs to the group's loop.
class own_batches final : public request_queue, public block_runner::listener {
 public:
  own_batches(const turn_context& turn, const wire::local_identity& identity, state_machine& machine,
              const applier& state, pending_table& pending, const cluster_clock& clock);

  /// When the next batch may leave. It waits until a block has brought the last one, so that a batch has many commands
  /// and its signature costs each of them little.
  [[nodiscard]] coro::time_point next_at(const hotstuff::core& core, const own_writes& waiting);
  void send(hotstuff::core& core, const hotstuff::origin_head& head, hotstuff::bytes body, batch_riders riders);
  /// A batch of this member has counted.
  void counted(const hotstuff::batch& b);
  /// If that was a batch from before a restart, those under way can never count. Signs them again.
  void resend_displaced(hotstuff::core& core, const hotstuff::origin_head& head);
  [[nodiscard]] bool is_displaced() const { return displaced_; }
  /// A snapshot has skipped blocks, which may have had these batches.
  void skipped();
  [[nodiscard]] bool empty() const { return flights_.empty(); }

  [[nodiscard]] std::size_t size() const override { return waiting_; }
  void expire(coro::time_point now) override;
  void end() override { expire(coro::time_point::max()); }

 private:
  struct flight {
    hotstuff::batch_ref batch;
    batch_riders riders;
    coro::time_point sent;
    std::optional<coro::time_point> counted;
  };

  void batch_begins(const hotstuff::batch& b, log_index first, term of) override;
  void batch_applied(const hotstuff::batch& b) override;
  [[nodiscard]] hotstuff::batch_ref sign(hotstuff::core& core, const hotstuff::origin_head& after,
                                         hotstuff::bytes body) const;
  [[nodiscard]] std::size_t flying_writes() const;
  void answer_reads(const batch_riders& r, std::optional<log_index> index) const;

  const turn_context& turn_;
  const wire::local_identity& identity_;
  state_machine& machine_;
  const applier& state_;
  pending_table& pending_;
  const cluster_clock& clock_;
  std::deque<flight> flights_;
  batch_merger merger_;
  std::size_t waiting_ = 0; ///< writes and approvals that pending_table does not have
  bool displaced_ = false;
};

} // namespace quorumd::node
