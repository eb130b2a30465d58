#pragma once

#include "daemon/api/etcd/transport/call_transport.hpp"
#include "daemon/api/etcd/transport/etcd_gateway.hpp"
#include "daemon/api/etcd/transport/http_exchange.hpp"
#include "daemon/api/http/http_routes.hpp"
#include "daemon/api/session/connection.hpp"

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api {

/// A connection that speaks HTTP/1.1. It decides when to read, and passes one request at a time to the gateway or to
/// the routes.
class http_connection final : public connection,
                              private http_exchange::transport,
                              private etcd_gateway::host,
                              private http_routes::responder {
 public:
  /// `begun` has the bytes that were read before.
  http_connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                  observer& watcher, const http_routes::factory& make_routes, const etcd_gateway::factory& make_gateway,
                  std::span<const std::byte> begun);

  void stop_reading() override;

 private:
  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  answered take_replies() override;
  [[nodiscard]] bool all_made() const override { return broken() || gateway_->settled(); }
  void take_left() override;
  [[nodiscard]] bool reads_always() const override { return true; }
  void sent(std::size_t bytes) override;
  void drop_replies() override;
  void reading_ended() override;
  [[nodiscard]] std::string complaint(coro::time_point now) override;

  // http_exchange::transport
  void flush() override;
  void end_input() override { connection::stop_reading(); }
  void abort() override { break_off(); }

  // etcd_gateway::host
  void spawn(coro::task<void> t) override { run(std::move(t)); }

  // http_routes::responder
  void respond(std::int32_t id, const http_response& r) override;
  [[nodiscard]] bool is_awaited(std::int32_t) const override { return !broken(); }
  void will_last(std::int32_t id) override;

  // These three return false if nothing more is to be read.
  [[nodiscard]] bool take_input();
  [[nodiscard]] bool take_parsed();
  [[nodiscard]] bool reject(unsigned status, std::string_view why);

  void take_head();
  /// Tells the service how many bytes this client's answers take.
  void count_output();
  /// Whether the request may take long. The connection then reads on, at least to notice that the client leaves.
  [[nodiscard]] bool lasts() const { return plain_lasts_ || calls_.lasts(); }
  [[nodiscard]] bool wants_input() const { return http_.keeps_alive() || lasts(); }

  const std::unique_ptr<http_routes> routes_;
  const std::unique_ptr<etcd_gateway> gateway_;
  http_exchange exchange_;
  http1::server& http_ = exchange_.http;
  call_transport calls_;
  bool plain_lasts_ = false; ///< the response to a plain request takes long
  bool pipelined_ = false;   ///< bytes of the next request came with the previous one
  bool stopping_ = false;    ///< the node stops
};

} // namespace quorumd::api
