#pragma once

#include "daemon/protocol/protocol.hpp"
#include "wire/byte_buffer.hpp"

#include <cstdint>
#include <string_view>

namespace quorumd::api {

/// Sends the replies that the connection's loop makes itself.
class direct_replies {
 public:
  template <class Body>
  void send(std::uint64_t id, const Body& body) {
    client::encode_reply(output(), id, body);
    flush();
  }
  void send_error(std::uint64_t id, wire::request_errc why, std::string_view text) {
    send(id, client::client_error{.code = why, .text = text});
  }

 protected:
  ~direct_replies() = default;

 private:
  [[nodiscard]] virtual wire::byte_buffer& output() = 0;
  virtual void flush() = 0;
};

} // namespace quorumd::api
