#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "coro/worker.hpp"

#include <memory>
#include <utility>

namespace quorumd::node {

/// Frees a state, or closes a file, on the worker: the last one to close a removed file waits until the disk has all of
/// its room back. Belongs to the loop.
struct disposal {
  coro::loop& loop;
  coro::worker& worker;
  coro::task_group& tasks;

  /// While the group ends, this happens at once.
  void discard(std::shared_ptr<void> what) const {
    if (!tasks.cancelled()) tasks.spawn(free(&loop, &worker, std::move(what)));
  }
  /// The last owner discards it, on the loop.
  template <class T>
  [[nodiscard]] std::shared_ptr<T> shared(std::unique_ptr<T> what) const {
    return {what.release(), [self = *this](T* t) { self.discard(std::unique_ptr<T>(t)); }};
  }
  [[nodiscard]] static coro::task<void> free(coro::loop* l, coro::worker* w, std::shared_ptr<void> what);
};

} // namespace quorumd::node
