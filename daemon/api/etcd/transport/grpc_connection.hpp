#pragma once

#include "daemon/api/etcd/calls/json_call.hpp"
#include "daemon/api/etcd/calls/open_calls.hpp"
#include "daemon/api/etcd/transport/plain_streams.hpp"
#include "daemon/api/http/http_routes.hpp"
#include "daemon/api/session/connection.hpp"
#include "wire/http2/multiplexer.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::api::etcd {

/// A connection that speaks HTTP/2. Each stream is a call of etcd's API, in gRPC or in JSON, or a plain request such as
/// a health check.
class grpc_connection final : public connection, private http2::multiplexer::handler, private carrier {
 public:
  /// `begun` has the bytes that were read before. All connections share the encoder.
  grpc_connection(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                  observer& watcher, const http_routes::factory& make_routes, event_encoder& events,
                  std::span<const std::byte> begun);
  ~grpc_connection() override;

  void stop_reading() override;

 private:
  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  answered take_replies() override;
  [[nodiscard]] bool all_made() const override { return broken() || (calls_.settled() && !http2_.wants_to_send()); }
  void take_left() override;
  // A client that takes no answers must still be able to open its HTTP/2 windows.
  [[nodiscard]] bool reads_always() const override { return true; }
  void make_more() override;
  void sent(std::size_t bytes) override;
  void drop_replies() override;
  void reading_ended() override;
  [[nodiscard]] bool is_held_up() override { return http2_.is_held_up(); }
  [[nodiscard]] std::string complaint(coro::time_point now) override;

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
  [[nodiscard]] bool is_open(std::int32_t id) const override { return http2_.is_open(id); }
  void answer(std::int32_t id, std::span<const std::byte> message) override;
  void add(std::int32_t id, std::span<const std::byte> piece) override;
  void end(std::int32_t id, const grpc_status& s) override;
  void cut_off(std::int32_t id, const grpc_status& s) override;
  [[nodiscard]] std::size_t window_of(std::int32_t id) const override { return http2_.window_of(id); }
  [[nodiscard]] bool take_back(std::int32_t id) override;
  void no_place() override { watcher().too_many(remote()); }
  void run(coro::task<void> t) override { connection::run(std::move(t)); }
  void said() override;

  /// The additional state of a call in JSON.
  struct json_stream {
    json_call json;
    std::string cors_origin;    ///< see headers_of()
    coro::time_point since{};   ///< when the last bytes of the request arrived
    std::size_t text_bytes = 0; ///< bytes of incomplete JSON that the service counts
    answer_parts parts{};       ///< the parts of the answer
  };

  [[nodiscard]] bool feed(std::span<const std::byte> bytes);
  void note_route(std::string_view name, std::string_view value);
  /// Null: the call is not in JSON.
  [[nodiscard]] json_stream* find_json(std::int32_t id);
  void take_json(std::int32_t id, json_stream& r, std::span<const std::byte> bytes, bool whole);
  void send_json(std::int32_t id, const json_stream& r, unsigned status, std::string_view text);
  void end_json(std::int32_t id, const json_stream& r, const grpc_status& s);
  void hold_text(json_stream& r, std::size_t bytes);
  /// Appends the frames that may be sent to out().
  void pump();
  /// Tells the service how many bytes this client's answers take.
  void recount();

  http2::multiplexer http2_;
  plain_streams plain_;
  open_calls calls_;
  routed_request asked_; ///< the request whose headers are being read
  std::string token_;    ///< the last one that a call showed
  // For same_headers().
  call_head known_head_;
  routed_request known_asked_;
  std::string known_token_;
  std::map<std::int32_t, json_stream> json_;
  bool receiving_ = false; ///< http2_ is handling input, so no stream may be closed
  bool knows_agent_ = false;
  bool stopping_ = false; ///< the node stops
};

} // namespace quorumd::api::etcd
