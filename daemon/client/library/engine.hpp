#pragma once

#include "coro/asio_network.hpp"
#include "coro/task_group.hpp"
#include "daemon/client/library/lease_calls.hpp"
#include "daemon/client/library/line.hpp"
#include "daemon/client/library/way.hpp"
#include "wire/tls/client_network.hpp"

#include <quorumd/v1/client.hpp>

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

namespace quorumd::v1::detail {

/// The way into the library's loop for objects that may outlive it. Any thread may use it.
class door {
 public:
  explicit door(coro::loop& l)
      : loop_(&l) {}
  /// Does nothing after close().
  void post(std::function<void()> f) {
    const std::lock_guard guard(mutex_);
    if (loop_ != nullptr) loop_->post(std::move(f));
  }
  void close() {
    const std::lock_guard guard(mutex_);
    loop_ = nullptr;
  }

 private:
  std::mutex mutex_; ///< keeps close() from ending during a post() of another thread
  coro::loop* loop_;
};

struct call_state {
  const std::shared_ptr<door> way_in;
  // The loop's.
  bool is_cancelled = false;
  coro::task_group* running = nullptr;

  void cancel() {
    is_cancelled = true;
    if (running != nullptr) running->cancel();
  }
};

/// A client's thread, and the calls that run on it. Its public functions are for any other thread.
class engine {
 public:
  /// Everything that calls use. Belongs to the loop.
  struct parts {
    explicit parts(engine& e);

    library::known_history history;
    library::line line;
    library::line watching; ///< a line moves to another member only when no request waits, so watches have their own
    quorumd::client::kept_leases keeper;
    library::lease_calls leases;
    coro::task_group calls;
    std::set<call_state*> under_way;
  };
  enum class effect : std::uint8_t { none, write };

  engine(const options& o, const std::string& keyspace);
  engine(const engine&) = delete;
  engine& operator=(const engine&) = delete;
  ~engine();

  void set_jwt(std::string jwt);
  [[nodiscard]] std::shared_ptr<call_state> new_call() const { return std::make_shared<call_state>(call_state{door_}); }
  /// Only for making the task of begin(). Tasks do nothing until they run on the loop.
  [[nodiscard]] parts& on_loop() const { return *parts_; }

  template <class T>
  void begin(call<T> c, effect e, coro::task<T> work) {
    loop_.post([this, own = std::move(c), e, w = std::move(work)]() mutable {
      parts_->under_way.insert(own.state.get());
      parts_->calls.spawn(run(std::move(own), e, std::move(w)));
    });
  }

 private:
  template <class T>
  static coro::task<void> keep_result(coro::task<T> work, std::optional<T>* result) {
    T got = co_await std::move(work);
    result->emplace(std::move(got));
  }

  template <class T>
  coro::task<void> run(call<T> c, effect e, coro::task<T> work) {
    std::optional<T> result;
    std::exception_ptr failed;
    if (!c.state->is_cancelled) {
      coro::task_group one(loop_);
      c.state->running = &one;
      one.spawn(keep_result(std::move(work), &result));
      try {
        co_await one.join();
      } catch (...) { // the caller gets it
        failed = std::current_exception();
      }
      c.state->running = nullptr;
    }
    parts_->under_way.erase(c.state.get());
    if (!result && !failed) failed = cancellation(e);
    c.done(failed, result ? std::move(*result) : T());
  }

  [[nodiscard]] static std::exception_ptr cancellation(effect e);
  [[nodiscard]] coro::task<void> stop();

  const library::way way_;
  const coro::steady_clock clock_{};
  coro::loop loop_{"quorumd", clock_};
  coro::asio_network plain_;
  tls::client_network network_{plain_, way_.tls};
  coro::system_entropy entropy_;
  const std::shared_ptr<door> door_ = std::make_shared<door>(loop_);
  std::unique_ptr<parts> parts_;
};

} // namespace quorumd::v1::detail
