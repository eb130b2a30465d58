#pragma once

#include "consensus/storage/wal.hpp"
#include "daemon/ledger/annex.hpp"
#include "daemon/node/common/requests/fair_queue.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/memory_budget.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node {

struct approval_waiter {
  coro::time_point deadline;
  std::function<void(request_errc)> done; ///< called once the approval is applied, or has failed
};

/// Everybody who waits for one batch.
struct batch_riders {
  struct write {
    reply_to to; ///< without a sink once it is answered
    coro::time_point deadline;
    coro::time_point received;
  };
  std::vector<write> writes;    ///< one for each command
  std::uint64_t first_read = 0; ///< the numbers of command_log::confirm_reads(); 0: none
  std::uint64_t last_read = 0;
  approval_waiter approver;
};

/// This member's writes, reads and approval, until they get into a batch. Belongs to the group's loop.
class own_writes final : public request_queue {
 public:
  own_writes(const turn_context& turn, node_id self, std::size_t waiting_max, storage::wal& wal, const applier& state,
             memory_budget& memory, block_runner& runner)
      : turn_(turn)
      , self_(self)
      , waiting_max_(waiting_max)
      , wal_(wal)
      , state_(state)
      , memory_(memory)
      , runner_(runner) {}

  /// Refuses every command that the other members would not vote for. With `signatures`, the batch asks them to sign
  /// the reply.
  void add(write_request r, std::optional<ledger::signature_request> signatures = std::nullopt);
  void add_reads(std::uint64_t number);
  void add_approval(hotstuff::bytes charter, approval_waiter waiter);
  void set_quorum(bool reached) { has_quorum_ = reached; }

  [[nodiscard]] bool has_work();
  /// Whether the waiting commands fill a batch.
  [[nodiscard]] bool is_crowded() const;
  [[nodiscard]] std::size_t bytes() const { return waiting_bytes_; }
  /// The body of the next batch, which may have nothing. An approval leaves no room for the annex.
  [[nodiscard]] std::pair<hotstuff::bytes, batch_riders> take(ledger::annex annex);

  [[nodiscard]] std::size_t size() const override { return waiting_.size() + (next_.approver.done ? 1 : 0); }
  void expire(coro::time_point now) override;
  void refuse(request_errc why, std::string_view detail) override;
  void end() override { refuse(request_errc::shutting_down, {}); }

 private:
  using signature_requests = std::vector<std::pair<answer_id, ledger::signature_request>>;

  [[nodiscard]] signature_requests::iterator signatures_for(const write_request& r);
  [[nodiscard]] write_request* next_with_room();
  void fail(const write_request& r, request_errc why, std::string_view detail = {});

  const turn_context& turn_;
  const node_id self_;
  const std::size_t waiting_max_;
  storage::wal& wal_;
  const applier& state_;
  memory_budget& memory_;
  block_runner& runner_;
  fair_queue<write_request> waiting_;
  std::size_t waiting_bytes_ = 0;
  signature_requests signatures_; ///< for some of the waiting writes
  batch_riders next_;             ///< without the writes
  hotstuff::bytes approval_;
  bool has_quorum_ = false;
  chunk_arena arena_;
};

} // namespace quorumd::node
