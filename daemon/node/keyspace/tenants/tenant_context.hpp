#pragma once

#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/peer_message.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::node {

class tenant;

/// The keyspaces that ask for one index for their reads, each with its own number for the question.
using read_round = std::vector<std::pair<kv::keyspace_id, std::uint64_t>>;

/// Runs the function on the loop of a further group, with its `default`. False: that group does not run here yet.
using group_caller = std::function<bool(group_id, std::function<void(keyspace&)>)>;

/// A group lends this to all its keyspaces besides `default`. It belongs to the group's loop.
struct tenant_context {
  const turn_context& turn;
  keyspace_options options;
  kv::options store;
  password_hasher* passwords;
  pending_table& pending;
  apply_queues& queues;
  keyspace& of_default;
  keyspace_host* host; ///< the way to `default`, from any loop; null in tests without connections
  /// Runs the function in the next turn. From any loop.
  std::function<void(std::function<void()>)> later;
  /// Frees something large on another thread.
  std::function<void(std::shared_ptr<void>)> discard;
  /// The tenant has something to do in this turn.
  std::function<void(tenant&)> wake;
  group_id group = wire::first_group;
  command_log* log = nullptr; ///< set before the first turn

  chunk_arena arena{};
  read_round asking{}; ///< in this turn
};

} // namespace quorumd::node
