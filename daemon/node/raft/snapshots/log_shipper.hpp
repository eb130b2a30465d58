#pragma once

#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/raft/raft_context.hpp"

#include <map>
#include <optional>

namespace quorumd::node {

/// Gives committed entries to archivers, and keeps the log for those that make progress. Belongs to the group's loop.
class log_shipper {
 public:
  explicit log_shipper(const raft_context& c)
      : context_(c) {}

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

  const raft_context& context_;
  // By log_request::reader.
  std::map<std::uint64_t, pin> pins_;
  std::map<std::uint64_t, log_receiver> waiting_;
};

} // namespace quorumd::node
