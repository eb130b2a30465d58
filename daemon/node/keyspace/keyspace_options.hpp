#pragma once

#include "coro/clock.hpp"
#include "daemon/health/board.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/kv/watch_hub.hpp"
#include "daemon/node/keyspace/accounts/password_desk.hpp"
#include "daemon/node/keyspace/leases/lease_keeper.hpp"
#include "daemon/node/keyspace/upkeep/cluster_settings.hpp"
#include "daemon/node/keyspace/upkeep/history_limits.hpp"
#include "daemon/node/state/memory_budget.hpp"
#include "daemon/node/state/revision_pins.hpp"

#include <chrono>
#include <cstddef>
#include <memory>

namespace quorumd::node {

struct keyspace_options {
  std::size_t slice_cost = 256;   ///< cost between two looks at the clock: see applier::proceed
  kv::settings initial;           ///< the cluster's settings, if this node leads before there are any
  bool enforces_settings = false; ///< they replace the cluster's whenever this node begins to lead
  coro::duration compact_every{}; ///< as leader: the interval at which keep_revisions applies; 0: all the time
  std::size_t groups = 1;         ///< the cluster's number, if this member is asked for the first keyspace
  deletion_grace grace{};
  derived_settings derived{};
  std::shared_ptr<memory_budget> memory = std::make_shared<memory_budget>();     ///< a node sets its own
  std::shared_ptr<health::board> conditions = std::make_shared<health::board>(); ///< all groups of a node share it
  revision_pin_options pins;
  password_desk::options passwords;
  lease_keeper::options leases;
  kv::watch_hub_options watches;
  coro::duration time_interval = std::chrono::seconds(20); ///< see session_time
};

} // namespace quorumd::node
