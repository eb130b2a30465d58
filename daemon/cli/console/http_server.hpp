#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"

#include <chrono>
#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <string_view>

namespace quorumd::cli {

/// A complete HTTP/1.1 request.
struct http_request {
  std::string method;
  std::string target; ///< path and query as the client sent them
  std::string host;
  std::string origin; ///< the web page that sent it; empty if the browser or program names none
  std::string body;
};

struct http_response {
  unsigned status = 200;
  std::string_view type = "application/json";
  std::string body;
  std::string location{}; ///< for a redirection
};

/// Answers the requests of a server. Each connection has at most one request under way.
class http_handler {
 public:
  virtual ~http_handler() = default;
  [[nodiscard]] virtual coro::task<http_response> answer(http_request r) = 0;
};

struct http_limits {
  std::size_t connections = 24;                          ///< some browser windows; each opens up to 6
  std::size_t body_bytes = std::size_t{2} * 1024 * 1024; ///< a value has at most 1.5 MiB
  std::chrono::milliseconds request_time{10000};         ///< from its first byte to its last
  std::chrono::milliseconds idle_time{120000};           ///< between two requests, and for writing an answer
};

/// Runs an http1::server for each connection of one person's browser. The number of connections and the memory of each
/// are limited. At the limit, a new connection replaces the one that has been idle longest. Belongs to one loop.
class http_server {
 public:
  http_server(coro::loop& l, std::unique_ptr<coro::acceptor> a, http_handler& h, http_limits limits = {});
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  ~http_server();

  /// Serves until it is cancelled or stopped.
  [[nodiscard]] coro::task<void> run();
  /// Closes all connections, and returns when every task has ended.
  [[nodiscard]] coro::task<void> stop();
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }

 private:
  struct connection;
  using place = std::list<connection>::iterator;

  coro::task<void> serve(place c);
  coro::task<void> talk(connection* c);
  static coro::task<bool> read(connection* c);
  coro::task<bool> write(connection* c);
  coro::task<void> sweep();
  [[nodiscard]] bool make_room();

  coro::loop& loop_;
  std::unique_ptr<coro::acceptor> acceptor_;
  http_handler& handler_;
  const http_limits limits_;
  std::list<connection> connections_;
  coro::task_group tasks_;
};

} // namespace quorumd::cli
