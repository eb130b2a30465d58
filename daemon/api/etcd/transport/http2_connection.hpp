#pragma once

#include "daemon/api/etcd/calls/open_calls.hpp"
#include "daemon/api/etcd/transport/plain_streams.hpp"
#include "daemon/api/http/http_router.hpp"
#include "daemon/api/session/connection.hpp"
#include "wire/http2/multiplexer.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::api::etcd {

/// A connection that speaks HTTP/2. Each stream is a call of etcd's API, in gRPC or in JSON, or a plain request such as
/// a health check.
class http2_connection final : public connection,
                               private http2::multiplexer::handler,
                               private carrier,
                               private message_sink,
                               private json_framing {
 public:
  /// `begun` has the bytes that were read before. All connections share the encoder.
  http2_connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                   observer& watcher, const http_router::helpers& helpers, event_encoder& events,
                   std::span<const std::byte> begun);

  void stop_reading() override;

 private:
  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  reply_batch take_replies() override { return calls_.take_replies(); }
  [[nodiscard]] bool all_made() const override { return broken() || (calls_.settled() && !http2_.wants_to_send()); }
  void resume_waiting() override;
  // A client that takes no answers must still be able to open its HTTP/2 windows.
  [[nodiscard]] bool reads_always() const override { return true; }
  void fill_output() override;
  [[nodiscard]] std::size_t held_back_bytes() const override { return http2_.unsent(); }
  void drop_held_back() override;
  void reading_ended() override;
  [[nodiscard]] bool is_held_up() override { return http2_.is_held_up(); }
  [[nodiscard]] std::optional<overdue> close_reason(coro::time_point now) override;

  // http2::multiplexer::handler
  void stream_begun(std::int32_t id) override;
  bool header(std::int32_t id, std::string_view name, std::string_view value) override;
  void remember_headers(std::int32_t id) override;
  void same_headers(std::int32_t id) override;
  void headers_ended(std::int32_t id) override;
  void data(std::int32_t id, std::span<const std::byte> bytes) override;
  void request_ended(std::int32_t id) override;
  void body_left(std::int32_t id, std::size_t bytes) override;
  void window_changed(std::int32_t id) override;
  void stream_closed(std::int32_t id) override;

  // carrier
  [[nodiscard]] bool is_open(std::int32_t id) const override { return !http2_.failed() && http2_.is_open(id); }
  [[nodiscard]] std::size_t window_of(std::int32_t id) const override { return http2_.window_of(id); }
  void run(coro::task<void> t) override { connection::run(std::move(t)); }
  void flush() override;

  // message_sink
  void send(std::int32_t id, std::span<const std::byte> message) override;
  void send_piece(std::int32_t id, std::span<const std::byte> piece) override { send(id, piece); }
  void end(std::int32_t id, const grpc_status& s) override;
  void cut_off(std::int32_t id, const grpc_status& s) override;
  [[nodiscard]] bool take_back(std::int32_t id) override;

  // json_framing
  void send_text(const json_call& c, std::string_view text, bool is_piece) override;
  void end_text(const json_call& c, const std::optional<json_failure>& error) override;
  void abort_text(const json_call& c, std::string_view why) override;

  [[nodiscard]] bool feed(std::span<const std::byte> bytes);
  void note_route(std::string_view name, std::string_view value);
  void add_text(const json_call& c, unsigned status, std::string_view text);

  http2::multiplexer http2_;
  plain_streams plain_;
  open_calls calls_;
  routed_request asked_; ///< the request whose headers are being read
  std::string token_;    ///< the last one that a call showed
  // For same_headers().
  call_head known_head_;
  routed_request known_asked_;
  std::string known_token_;

  bool receiving_ = false; ///< http2_ is handling input, so no stream may be closed
  bool knows_agent_ = false;
  bool stopping_ = false; ///< the node stops
};

} // namespace quorumd::api::etcd
