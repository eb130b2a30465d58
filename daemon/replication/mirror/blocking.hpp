#pragma once

#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"

#include <optional>
#include <utility>

namespace quorumd::mirror {

/// The thread that calls a cluster. It blocks while a loop does the I/O. The simulator has a fiber in its place.
class blocking_thread {
 public:
  virtual ~blocking_thread() = default;

  /// Runs the task on the loop, and returns at its end.
  virtual void finish(coro::loop& l, coro::task<void> t) = 0;
  virtual void sleep(coro::duration length) = 0;
  [[nodiscard]] virtual coro::entropy& entropy() = 0;

  template <class T>
  [[nodiscard]] T result_of(coro::loop& l, coro::task<T> t) {
    std::optional<T> result;
    finish(l, keep(std::move(t), &result));
    return std::move(result).value();
  }

 private:
  template <class T>
  static coro::task<void> keep(coro::task<T> t, std::optional<T>* result) {
    T made = co_await std::move(t);
    result->emplace(std::move(made));
  }
};

/// Stands for whichever thread calls it. That must not be a loop's thread.
[[nodiscard]] blocking_thread& system_thread();

} // namespace quorumd::mirror
