#pragma once

#include "daemon/api/session/call_counts.hpp"
#include "metrics/histogram.hpp"

namespace quorumd::api {

/// Measurements of the sessions of one loop. Times are in nanoseconds. Belongs to that loop.
struct session_metrics {
  metrics::histogram receive; ///< from the read of a request to its submission to the group
  metrics::histogram reply;   ///< from the oldest reply of a batch until the socket has taken the batch
  metrics::histogram batch;   ///< requests in one read of a socket
  call_counts calls;          ///< calls of etcd's API since the node's start

  void merge(const session_metrics& o) {
    receive.merge(o.receive);
    reply.merge(o.reply);
    batch.merge(o.batch);
    calls.merge(o.calls);
  }
};

} // namespace quorumd::api
