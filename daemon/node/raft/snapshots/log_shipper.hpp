#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/apply_queues.hpp"

#include <map>
#include <optional>

namespace quorumd::node {

/// Gives committed entries to archivers, and keeps the log for those that make progress. Belongs to the group's loop.
class log_shipper {
 public:
  log_shipper(const turn_context& turn, coro::duration archiver_timeout, const raft::core& core, storage::wal& wal,
              const apply_queues& stores)
      : turn_(turn)
      , archiver_timeout_(archiver_timeout)
      , core_(core)
      , wal_(wal)
      , stores_(stores) {}

  /// Answers soon. It fills the fields of the reply that concern the group.
  void ask(const client::log_request& r, const log_receiver& done);
  /// See snapshot_holders::pinned().
  [[nodiscard]] std::optional<log_index> pinned(log_index floor) const;
  /// Answers every archiver: the node stops.
  void end();

 private:
  struct pin {
    log_index after;
    coro::time_point until;
  };

  using verdict = client::log_reply::verdict;

  /// Nothing: only the first entry of the position's term can tell.
  [[nodiscard]] std::optional<verdict> judge(const client::log_position& p) const;
  [[nodiscard]] coro::task<verdict> judge_by_term_start(client::log_position p) const;
  void hold_log(const client::log_request& r);
  [[nodiscard]] coro::task<void> read(std::uint64_t reader, client::log_position after, bool is_judged, log_answer a);

  const turn_context& turn_;
  const coro::duration archiver_timeout_;
  const raft::core& core_;
  storage::wal& wal_;
  const apply_queues& stores_;
  // By log_request::reader.
  std::map<std::uint64_t, pin> pins_;
  std::map<std::uint64_t, log_receiver> waiting_;
};

} // namespace quorumd::node
