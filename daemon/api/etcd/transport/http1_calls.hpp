#pragma once

#include "daemon/api/etcd/calls/open_calls.hpp"
#include "daemon/api/etcd/transport/http_exchange.hpp"
#include "daemon/api/etcd/transport/websocket.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

namespace quorumd::api::etcd {

/// Frames etcd's calls in JSON for an HTTP/1.1 client: in bodies, in chunks, or on a WebSocket. One call at a time is
/// open. open_calls must not lose a call while it works on it, so a call that ends there is closed by a later flush().
/// Belongs to the connection's loop.
class http1_calls final : private carrier, private json_framing {
 public:
  http1_calls(service& s, http_exchange& exchange, http_router& routes, event_encoder& events)
      : service_(s)
      , http_(exchange.http)
      , exchange_(exchange)
      , calls_(s, *this, routes, events) {}

  /// For the events of the connection. Call flush() after one that may end a call.
  [[nodiscard]] open_calls& all() { return calls_; }
  [[nodiscard]] bool settled() const { return calls_.settled(); }
  void flush() override;

  /// Begins the call that the head of the request names.
  void begin_post() { begin(false); }
  /// As begin_post(). All further input of the connection consists of frames.
  void begin_websocket();
  /// Moves the parsed part of the request's body to the open call.
  void take_body();
  /// Takes all of the connection's input. False: the WebSocket has ended.
  [[nodiscard]] bool take_frames();

  /// Ends the open call, because its request is malformed.
  void reject(std::string_view why);
  /// The socket took bytes of the connection's output.
  void sent();

  [[nodiscard]] bool is_open() const { return call_.has_value(); }
  [[nodiscard]] bool is_websocket() const { return websocket_ != nullptr; }
  /// Whether an incomplete request must continue. A stream of requests or a WebSocket may pause between two objects.
  [[nodiscard]] bool awaits_text();
  /// Whether a call is open that may take long.
  [[nodiscard]] bool lasts() const {
    return call_ && (websocket_ || is_server_streaming(call_->what) || is_multi_step(call_->what));
  }
  /// Whether such a call may get more messages.
  [[nodiscard]] bool takes_more() const { return lasts() && !call_->request_complete; }

 private:
  struct call_state {
    std::int32_t id = 0;
    method what = method::none;
    std::size_t unsent_text_bytes = 0;
    bool request_complete = false;
    bool head_written = false;
    bool in_pieces = false; ///< the answer is one object, written while it is made
  };
  // carrier
  [[nodiscard]] bool is_open(std::int32_t id) const override { return call_ && call_->id == id; }
  void run(coro::task<void> t) override { exchange_.connection.spawn(std::move(t)); }

  // json_framing
  void request_complete(const json_call& c) override;
  void send_text(const json_call& c, std::string_view text, bool is_piece) override;
  void end_text(const json_call& c, const std::optional<json_failure>& error) override;
  void abort_text(const json_call& c, std::string_view why) override;

  void begin(bool upgrades);
  void take_text(std::string_view text, bool last);
  void send_part(std::string_view json);
  void flush_frames();
  void finish();

  service& service_;
  http1::server& http_;
  http_exchange& exchange_;
  open_calls calls_;
  std::optional<call_state> call_;
  std::unique_ptr<websocket> websocket_;
  std::int32_t last_id_ = 0;
  std::optional<std::int32_t> ended_; ///< a call that flush() must close
};

} // namespace quorumd::api::etcd
