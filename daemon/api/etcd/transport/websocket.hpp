#pragma once

#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::api::etcd {

/// The server's side of a WebSocket (RFC 6455), without I/O. receive() takes the client's bytes and passes on its
/// messages. The frames for the client wait until move_output_to().
class websocket {
 public:
  /// A longer message ends the WebSocket. receive() calls `on_data` with each part of a message as it arrives.
  websocket(std::size_t message_bytes_max, std::function<void(std::string_view)> on_data);
  ~websocket();
  websocket(const websocket&) = delete;
  websocket& operator=(const websocket&) = delete;

  /// False once the client has closed the WebSocket or broken the protocol. The output then has the close frame.
  [[nodiscard]] bool receive(std::span<const std::byte> bytes);
  void send_text(std::string_view text);
  /// A piece of one text. Call send_text() and close() only after its last piece.
  void send_fragment(std::string_view piece, bool last);
  /// Ends the WebSocket. Nothing is sent after it.
  void close();
  /// Moves all frames that wait to the end of `out`.
  void move_output_to(wire::byte_buffer& out);

  /// The Sec-WebSocket-Accept that answers a request's Sec-WebSocket-Key.
  [[nodiscard]] static std::string accept_of(std::string_view key);

 private:
  struct incoming;

  void begin_frame();
  void take_payload(std::span<const std::byte>& bytes);
  void end_frame();
  void answer_close();
  /// Reads nothing more. The code tells the client why (RFC 6455, 7.4.1).
  void refuse(std::uint16_t code);
  void write_close(std::uint16_t code);
  void write(std::uint8_t opcode, std::string_view payload, bool last);

  std::size_t message_bytes_max_;
  std::function<void(std::string_view)> on_data_;
  std::unique_ptr<incoming> in_;
  wire::byte_buffer out_{0}; ///< frames for the client
  bool in_pieces_ = false;   ///< send_fragment() has begun a text
  bool reading_ = true;
  bool closed_ = false; ///< the close frame is written, which must be the last one
};

} // namespace quorumd::api::etcd
