// election ENDPOINTS NAME: one of the programs that run leads. It uses Asio's coroutines.
#include <quorumd/client.hpp>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <iostream>

namespace asio = boost::asio;
using namespace std::chrono_literals;

asio::awaitable<void> campaign(quorumd::client& db, std::string name) {
  asio::steady_timer pause(co_await asio::this_coro::executor);
  for (;;) {
    try {
      const quorumd::lock term = co_await db.async_acquire("elections/web", 5s, name, asio::use_awaitable);
      std::cout << name << " leads" << std::endl;
      while (term.lease.is_alive()) { // a leader does its work here, and writes under the condition term.is_held()
        pause.expires_after(100ms);
        co_await pause.async_wait(asio::use_awaitable);
      }
      std::cout << name << " no longer leads" << std::endl;
    } catch (const quorumd::error& e) {
      using enum quorumd::errc;
      if (e.code() != unavailable && e.code() != lease_ended) throw;
    }
  }
}

int main(int argc, char** argv) {
  if (argc != 3) return 64;
  asio::io_context io;
  quorumd::client db({.endpoints = argv[1]});
  asio::co_spawn(io, campaign(db, argv[2]), [](std::exception_ptr failed) { std::rethrow_exception(failed); });
  io.run();
}
