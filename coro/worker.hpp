#pragma once

#include "coro/event.hpp"
#include "coro/loop.hpp"

#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>

#include <semaphore.h>

#include <exception>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

namespace quorumd::coro {

/// The interface for blocking work (the disk). A worker runs its jobs in order, one at a time.
class worker {
 public:
  /// Must live from submit() until done() was called. On the path of a request, the same job is submitted again and
  /// again.
  class job {
   public:
    virtual ~job() = default;
    /// Runs on the worker's thread.
    virtual void run() = 0;
    /// Runs on the loop, after run().
    virtual void done() = 0;
  };

  virtual ~worker() = default;
  virtual void submit(job& j, loop& back) = 0;
};

/// A worker with its own thread.
class thread_worker final : public worker {
 public:
  /// A worker that computes for long should be `humble`. It then gets a quarter of a busy processor, or a tenth in the
  /// `background`. The values are added to the nice value.
  enum class priority { normal = 0, humble = 5, background = 10 };
  explicit thread_worker(std::string name, priority p = priority::normal);
  thread_worker(const thread_worker&) = delete;
  thread_worker& operator=(const thread_worker&) = delete;
  /// Finishes all submitted jobs, then ends the thread.
  ~thread_worker() override;

  void submit(job& j, loop& back) override;

 private:
  struct item {
    job* what;
    loop* back;
  };
  void run_thread(const std::string& name);

  std::mutex mutex_;
  /// Counts batches, and the end. A condition variable needs a third system call for each, and std::semaphore spins.
  sem_t changed_{};
  std::vector<item> items_;
  std::thread thread_;
};

namespace detail {
template <class F, class R>
class function_job final : public worker::job {
 public:
  function_job(F f, event& e)
      : f_(std::move(f))
      , ended_(e) {}
  void run() override {
    try {
      result_.emplace(f_()); // take() rethrows it
    } catch (...) {          // leaves take()
      error_ = std::current_exception();
    }
  }
  void done() override {
    has_ended_ = true;
    ended_.set();
  }
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  R take() {
    if (error_) std::rethrow_exception(error_);
    return std::move(*result_);
  }

 private:
  F f_;
  event& ended_;
  bool has_ended_ = false; // only used on the caller's loop
  std::optional<R> result_;
  std::exception_ptr error_;
};
} // namespace detail

/// Runs f on the worker. Returns its result, or throws its exception, on the caller's loop. The job refers to the
/// caller's frame, so a cancellation does not interrupt it: it takes effect after the result was returned.
template <class F>
task<std::invoke_result_t<F>> run_on(worker& w, loop& l, F f) {
  using result = std::invoke_result_t<F>;
  const bool throws = co_await boost::asio::this_coro::throw_if_cancelled();
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  event ended(l);
  detail::function_job<F, result> j(std::move(f), ended);
  w.submit(j, l);
  while (!j.has_ended()) {
    try {
      co_await ended.wait();
    } catch (const boost::system::system_error&) {
      continue; // cancelled: the caller's next co_await throws
    }
  }
  co_await boost::asio::this_coro::throw_if_cancelled(throws);
  co_return j.take();
}

} // namespace quorumd::coro
