#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>

#include <optional>
#include <utility>

namespace quorumd::client {

/// Like coro::event, but fire() resumes the coroutine directly instead of through the loop's queue. This saves an
/// allocation and a turn. The caller of fire() must be ready for everything that the coroutine does until its next
/// wait.
class client_waiter {
 public:
  client_waiter() = default;
  client_waiter(const client_waiter&) = delete;
  client_waiter& operator=(const client_waiter&) = delete;

  void fire() {
    if (!waiting_) {
      fired_ = true;
      return;
    }
    coro::waiting_task h = std::move(*waiting_);
    waiting_.reset();
    h(boost::system::error_code{});
  }

  /// Discards a fire() that nobody has waited for.
  void reset() { fired_ = false; }
  [[nodiscard]] bool waiting() const { return waiting_.has_value(); }

  /// Returns after fire(). One waiter at a time. Throws operation_aborted if cancelled.
  [[nodiscard]] coro::task<void> wait(coro::loop& l) {
    return boost::asio::async_initiate<const coro::use_task_t, void(boost::system::error_code)>(
        [this, &l](coro::waiting_task h) { begin(std::move(h), l); }, coro::use_task);
  }

 private:
  void begin(coro::waiting_task h, coro::loop& l) {
    auto slot = boost::asio::get_associated_cancellation_slot(h);
    if (slot.is_connected())
      slot.assign([this, &l](boost::asio::cancellation_type) { complete(l, boost::asio::error::operation_aborted); });
    waiting_.emplace(std::move(h));
    if (std::exchange(fired_, false)) complete(l, {});
  }

  void complete(coro::loop& l, boost::system::error_code why) {
    if (!waiting_) return;
    coro::waiting_task h = std::move(*waiting_);
    waiting_.reset();
    boost::asio::post(l.get_executor(), [w = std::move(h), why]() mutable { w(why); });
  }

  std::optional<coro::waiting_task> waiting_;
  bool fired_ = false;
};

} // namespace quorumd::client
