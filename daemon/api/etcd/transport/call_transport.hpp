#pragma once

#include "daemon/api/etcd/transport/etcd_gateway.hpp"
#include "daemon/api/etcd/transport/http_exchange.hpp"
#include "daemon/api/etcd/transport/websocket.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>

namespace quorumd::api {

/// Carries the texts of etcd's calls between an HTTP/1.1 client and the gateway: in bodies, in chunks, or in the frames
/// of a WebSocket. One call at a time is open. Belongs to the connection's loop.
class call_transport final : private etcd_gateway::call_sink {
 public:
  call_transport(http_exchange& exchange, etcd_gateway& gateway)
      : http_(exchange.http)
      , exchange_(exchange)
      , gateway_(gateway) {}

  /// Begins the call that the head of the request names.
  void begin_post() { begin(false); }
  /// As begin_post(). All further input of the connection consists of frames.
  void begin_websocket();
  /// Moves the parsed part of the request's body to the open call.
  void take_body();
  /// Takes all of the connection's input. False: the WebSocket has ended.
  [[nodiscard]] bool take_frames();

  /// The socket took so many bytes of the connection's output.
  void sent(std::size_t bytes);
  /// The connection is about to discard its output.
  void drop_output();

  [[nodiscard]] bool is_open() const { return call_.has_value(); }
  [[nodiscard]] bool is_websocket() const { return websocket_ != nullptr; }
  /// Whether a call is open that may take long.
  [[nodiscard]] bool lasts() const { return call_ && (websocket_ || call_->traits.lasts); }
  /// Whether such a call may get more messages.
  [[nodiscard]] bool takes_more() const { return lasts() && !call_->request_complete; }

 private:
  struct call_state {
    etcd_gateway::call_traits traits;
    bool request_complete = false;
    bool head_written = false;
    bool in_pieces = false; ///< the answer is one object, written while it is made
  };
  /// A part of an answer that the socket has not taken yet.
  struct unsent_part {
    std::size_t end; ///< counted from the first byte of the connection's output
    std::size_t message_bytes;
    std::int32_t call_id;
  };

  // etcd_gateway::call_sink
  void request_complete() override;
  void send_message(std::string_view json, std::size_t message_bytes) override;
  void send_piece(std::string_view json, std::size_t message_bytes) override;
  void end(const std::optional<etcd_gateway::failure>& error) override;
  void cut_off() override;

  void begin(bool upgrades);
  void take_text(std::string_view text, bool last);
  void send_part(std::string_view json, std::size_t message_bytes);
  void flush_frames();
  void finish();

  http1::server& http_;
  http_exchange& exchange_;
  etcd_gateway& gateway_;
  std::optional<call_state> call_;
  std::unique_ptr<websocket> websocket_;
  std::size_t sent_bytes_ = 0; ///< all output of the connection that was sent or discarded
  std::deque<unsent_part> unsent_;
};

} // namespace quorumd::api
