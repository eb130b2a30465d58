#pragma once

#include "daemon/client/context.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include <boost/asio/co_spawn.hpp>
#include <doctest/doctest.h>

#include <future>
#include <memory>
#include <string>

namespace quorumd::testing {

/// A node in this process, and a context whose client is connected to it.
class beside_node {
 public:
  beside_node() { loop_.start(); }
  beside_node(const beside_node&) = delete;
  beside_node& operator=(const beside_node&) = delete;
  ~beside_node() { loop_.stop(); }

  /// Runs the coroutine on the client's loop, and waits for its end.
  void run(coro::task<void> (*body)(client::context*)) {
    std::promise<void> ended;
    boost::asio::co_spawn(loop_.get_executor(), with_client(body), [&ended](const std::exception_ptr& failed) {
      failed ? ended.set_exception(failed) : ended.set_value();
    });
    ended.get_future().get();
  }

 private:
  coro::task<void> with_client(coro::task<void> (*body)(client::context*)) {
    const client::client_options options{.endpoints = {{.tcp = {"127.0.0.1", node_.port()}}}, .patient = true};
    client::client own(loop_, network_, entropy_, options);
    client::context context{loop_, network_, entropy_, own, options, std::chrono::seconds(30)};
    co_await body(&context);
    co_await own.stop();
  }

  node_rig node_{{}};
  coro::steady_clock clock_;
  coro::loop loop_{"client", clock_};
  coro::asio_network network_;
  coro::system_entropy entropy_;
};

/// Returns the revision after the command.
inline coro::task<revision> apply(client::context* c, kv::command what) {
  const client::call_result answer = co_await c->call(std::move(what));
  CHECK(answer.has_value());
  co_return answer ? client::body_of<kv::reply>(answer)->revision : revision();
}

} // namespace quorumd::testing
