#pragma once

#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"

#include <memory>
#include <utility>

namespace quorumd::node {

class keyspace_scheduler;

/// A group lends this to all its tenants. It belongs to the group's loop.
struct tenant_context {
  const turn_context& turn;
  keyspace_options options;
  password_hasher* passwords;
  pending_table& pending;
  apply_queues& queues;
  keyspace& root;
  keyspace_host& host; ///< the way to the group, from any loop
  group_log& log;
  keyspace_scheduler& scheduler;
  coro::worker* worker; ///< null: the loop frees everything
  chunk_arena arena{};

  /// Runs the function in the next turn. From any loop.
  template <class F>
  void later(F f) const {
    host.call([f = std::move(f)](keyspace&) mutable { f(); });
  }
  /// Frees something large on another thread.
  void discard(std::shared_ptr<void> what) const {
    if (worker != nullptr) disposal{turn.loop, *worker, turn.tasks}.discard(std::move(what));
  }
};

} // namespace quorumd::node
