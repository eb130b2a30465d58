#pragma once

#include "coro/clock.hpp"
#include "daemon/node/keyspace/keyspace_options.hpp"
#include "daemon/node/raft/raft_options.hpp"

#include <chrono>

namespace quorumd::node {

/// The settings of a group, of its keyspace and of its ordering.
struct group_options : keyspace_options, raft_ordering_options {
  coro::duration tick = std::chrono::milliseconds(10);
  coro::duration turn_budget = std::chrono::milliseconds(2); ///< see group::options
};

} // namespace quorumd::node
