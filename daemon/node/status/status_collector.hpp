#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/clock.hpp"
#include "daemon/client/cluster_status.hpp"
#include "daemon/node/administration/member_admin.hpp"
#include "daemon/node/members/cluster_view.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/readiness.hpp"
#include "daemon/node/timing/timing_service.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Collects the rows of the status table, one for each member. A member that does not answer within half a second gets
/// a row that says so. There is one round of questions at a time, and later requests share the next round. So many
/// requests do not cost the other members more. Belongs to the group's loop.
class status_collector {
 public:
  using receiver = status_receiver;

  status_collector(const wire::local_identity& self, group_id group, const raft::core& core, const applier& state,
                   const readiness& ready, const storage::wal& wal, wire::peer_sender& transport,
                   const member_admin& members, const timing_service& timing,
                   std::function<std::int32_t()> certificate_days);

  [[nodiscard]] client::status_row own_row() const;
  /// Why this node's state is corrupt, for own_row(); empty if it is not.
  void set_corrupt(std::string why) { corrupt_ = std::move(why); }
  /// Another member asks for this node's row.
  void asked_by(node_id from, const wire::status_query& m);
  /// Asks every member. The receiver gets the rows, sorted by name.
  void collect(coro::time_point now, receiver r);
  void answered(coro::time_point now, node_id from, std::uint64_t question, wire::decoded<client::status_row> row);
  void expire(coro::time_point now);
  /// Whether a request waits for its answer.
  [[nodiscard]] bool asked() const { return is_open_; }
  /// Answers every request with the rows that have arrived: the node stops.
  void end();

 private:
  struct collection {
    std::uint64_t id = 0;
    coro::time_point deadline;
    std::vector<client::status_row> rows;
    std::size_t missing = 0;
  };
  void begin(coro::time_point now);
  void finish(coro::time_point now);

  const wire::local_identity& self_;
  group_id group_;
  const raft::core& core_;
  const applier& state_;
  const readiness& ready_;
  const storage::wal& wal_;
  wire::peer_sender& transport_;
  const member_admin& members_;
  const timing_service& timing_;
  const std::function<std::int32_t()> certificate_days_;
  std::string corrupt_;
  std::uint64_t next_id_ = 1;
  bool is_open_ = false;
  collection open_;
  std::vector<receiver> asking_;  ///< wait for the current round
  std::vector<receiver> waiting_; ///< wait for the next round
};

} // namespace quorumd::node
