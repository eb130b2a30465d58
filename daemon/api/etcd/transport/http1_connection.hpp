#pragma once

#include "daemon/api/etcd/transport/http1_calls.hpp"
#include "daemon/api/etcd/transport/http_exchange.hpp"
#include "daemon/api/http/http_router.hpp"
#include "daemon/api/session/connection.hpp"

#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace quorumd::api::etcd {

/// A connection that speaks HTTP/1.1. It decides when to read, and passes one request at a time to http1_calls or to
/// the router.
class http1_connection final : public connection,
                               private http_exchange::transport,

                               private http_responder {
 public:
  /// `begun` has the bytes that were read before.
  http1_connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                   observer& watcher, const http_router::helpers& helpers, event_encoder& events,
                   std::span<const std::byte> begun);

  void stop_reading() override;

 private:
  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  reply_batch take_replies() override;
  [[nodiscard]] bool all_made() const override { return broken() || calls_.settled(); }
  void resume_waiting() override;
  [[nodiscard]] bool reads_always() const override { return true; }
  void sent(std::size_t) override { calls_.sent(); }
  void drop_held_back() override { calls_.all().drop(); }
  void reading_ended() override;
  [[nodiscard]] std::optional<overdue> close_reason(coro::time_point now) override;

  // http_exchange::transport
  void flush() override { output_changed(); }
  void end_input() override { connection::stop_reading(); }
  void abort() override { break_off(); }
  void spawn(coro::task<void> t) override { run(std::move(t)); }

  // http_responder
  void respond(std::int32_t id, const http_response& r) override;
  [[nodiscard]] bool is_awaited(std::int32_t) const override { return !broken(); }
  void will_last(std::int32_t id) override;

  // These three return false if nothing more is to be read.
  [[nodiscard]] bool take_input();
  [[nodiscard]] bool take_parsed();
  [[nodiscard]] bool reject(unsigned status, std::string_view why);

  void take_head();
  /// Whether the request may take long. The connection then reads on, at least to notice that the client leaves.
  [[nodiscard]] bool lasts() const { return plain_lasts_ || calls_.lasts(); }
  [[nodiscard]] bool wants_input() const { return http_.keeps_alive() || lasts(); }

  http_router routes_;
  http_exchange exchange_;
  http1::server& http_ = exchange_.http;
  http1_calls calls_;
  bool plain_lasts_ = false; ///< the response to a plain request takes long
  bool pipelined_ = false;   ///< bytes of the next request came with the previous one
  bool stopping_ = false;    ///< the node stops
};

} // namespace quorumd::api::etcd
