#include "coro/event.hpp"

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/error.hpp>

#include <cstdio>
#include <cstdlib>

namespace quorumd::coro {

event::~event() {
  if (!waiter_) return;
  std::fprintf(stderr,
               "quorumd: broken invariant: an event of loop '%s' was destroyed while a coroutine waited for it\n",
               loop_.name().c_str());
  std::abort();
}

void event::set() {
  loop_.assert_here();
  if (waiter_)
    complete({});
  else
    set_ = true;
}

task<void> event::wait() {
  return boost::asio::async_initiate<const use_task_t, void(boost::system::error_code)>(
      [this](waiting_task h) { begin(std::move(h)); }, use_task);
}

void event::begin(waiting_task h) {
  loop_.assert_here();
  if (waiter_) {
    std::fprintf(stderr, "quorumd: broken invariant: two coroutines wait for one event of loop '%s'\n",
                 loop_.name().c_str());
    std::abort();
  }
  auto slot = boost::asio::get_associated_cancellation_slot(h);
  if (slot.is_connected())
    slot.assign([this](boost::asio::cancellation_type) {
      if (waiter_) complete(boost::asio::error::operation_aborted);
    });
  waiter_.emplace(std::move(h));
  if (consume()) complete({});
}

void event::complete(boost::system::error_code why) {
  waiting_task h = std::move(*waiter_);
  waiter_.reset();
  // A later cancellation of this coroutine must not reach the next waiter, nor an event that was destroyed.
  boost::asio::get_associated_cancellation_slot(h).clear();
  loop_.ready().resume(std::move(h), why);
}

} // namespace quorumd::coro
