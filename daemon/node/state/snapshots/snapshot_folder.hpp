#pragma once

#include "coro/worker.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"

#include <utility>

namespace quorumd::node {

/// A group's snapshot files, and the worker that alone may touch them. Belongs to the group's loop.
struct snapshot_folder {
  const snapshot_place& place;
  disposal leftovers;

  template <class F>
  [[nodiscard]] auto on_worker(F job) const {
    return coro::run_on(leftovers.worker, leftovers.loop, std::move(job));
  }
};

} // namespace quorumd::node
