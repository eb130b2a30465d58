#pragma once

#include "consensus/raft/core.hpp"
#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/kv/watch_hub.hpp"
#include "daemon/node/accounts/password_desk.hpp"
#include "daemon/node/leases/lease_keeper.hpp"
#include "daemon/node/members/roster.hpp"
#include "daemon/node/snapshots/snapshot_place.hpp"
#include "daemon/node/snapshots/snapshot_taker.hpp"
#include "daemon/node/state/revision_pins.hpp"
#include "daemon/node/status/consistency.hpp"
#include "daemon/node/timing/timing_options.hpp"
#include "daemon/node/writes/write_path.hpp"
#include "wire/handshake.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace quorumd::node {

struct group_options : write_limits {
  raft::options raft;
  timing_options timing;
  wire::local_identity self;
  coro::duration tick = std::chrono::milliseconds(10);
  /// How long one turn may work for the state machine before other work of the loop. Reads, and freeing what was
  /// compacted, have a part of it each for themselves.
  coro::duration turn_budget = std::chrono::milliseconds(2);
  std::size_t slice_cost = 256; ///< cost between two looks at the clock: see applier::proceed
  kv::options store;
  kv::settings initial;           ///< the cluster's settings, if this node leads before there are any
  bool enforces_settings = false; ///< they replace the cluster's whenever this node begins to lead
  revision_pin_options pins;
  password_desk::options passwords;
  lease_keeper::options leases;
  kv::watch_hub_options watches;
  coro::duration time_interval = std::chrono::seconds(20);   ///< see session_time
  coro::duration answers_held_max = std::chrono::seconds(1); ///< see forwarder
  snapshot_policy snapshots;
  snapshot_transfer_options transfers;
  /// See member_admin::seams. By default no member can be added.
  std::function<node_id(std::string_view, log_index)> id_of = [](std::string_view, log_index) { return node_id(); };
  roster introduced; ///< the members as the leader named them when this node joined; index 0: it did not join
  node::consistency::options consistency;
  std::string corrupt; ///< why this node's state was corrupt when it last ran; empty if it was not
};

} // namespace quorumd::node
