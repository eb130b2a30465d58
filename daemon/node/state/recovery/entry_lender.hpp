#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "wire/peer_message.hpp"
#include "wire/peer_sender.hpp"

#include <map>

namespace quorumd::node {

/// Sends entries of this node's log to members that start, and whose own copies are damaged (peer_fetcher). Belongs to
/// the group's loop.
class entry_lender {
 public:
  entry_lender(storage::wal& wal, wire::peer_sender& transport, coro::task_group& tasks)
      : wal_(wal)
      , transport_(transport)
      , tasks_(tasks) {}

  /// One entry is read at a time for each member, however often it asks.
  void take(node_id from, const wire::entry_query& q);

 private:
  coro::task<void> lend(node_id to);

  storage::wal& wal_;
  wire::peer_sender& transport_;
  coro::task_group& tasks_;
  std::map<node_id, wire::entry_query> asked_; ///< the last question of each member, until it is answered
};

} // namespace quorumd::node
