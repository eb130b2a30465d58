#pragma once

#include "coro/event.hpp"
#include "coro/fatal.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"
#include "daemon/node/common/measuring/stage_recorder.hpp"
#include "daemon/node/common/members/leader_presence.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/requests/admission.hpp"
#include "daemon/node/common/requests/request_queues.hpp"
#include "daemon/node/common/requests/sink_set.hpp"
#include "daemon/node/common/turn_clock.hpp"

namespace quorumd::node {

/// The services that a group lends to its keyspace and to its ordering. They belong to the group's loop.
struct turn_context {
  coro::loop& loop;
  coro::event& wake; ///< another turn is due
  coro::task_group& tasks;
  coro::fatal_hook& fatal;
  node::observer& observer;
  turn_clock& clock;
  stage_recorder& stages;
  sink_set& sinks;
  request_queues& queues;
  admission& admitted;
  leader_presence& leader;
};

} // namespace quorumd::node
