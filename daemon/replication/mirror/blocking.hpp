#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <utility>

namespace quorumd::mirror {

/// Runs the task on the loop, and blocks this other thread until its end.
template <class T>
T finish_on(coro::loop& l, coro::task<T> t) {
  return boost::asio::co_spawn(l.get_executor(), std::move(t), boost::asio::use_future).get();
}

} // namespace quorumd::mirror
