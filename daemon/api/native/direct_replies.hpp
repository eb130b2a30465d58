#pragma once

#include "daemon/api/session/service.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quorumd::api {

/// Appends replies that the connection's loop makes itself to the socket's buffer, and counts their memory.
class direct_replies {
 public:
  direct_replies(service& s, wire::byte_buffer& out)
      : service_(s)
      , out_(out) {}

  template <class Body>
  void send(std::uint64_t id, const Body& body) {
    const std::size_t before = out_.size();
    client::encode_reply(out_, id, body);
    service_.budget().holds(out_.size() - before);
  }
  void refuse(std::uint64_t id, wire::request_errc why, std::string_view text) {
    send(id, client::client_error{.code = why, .text = text, .leader = {}, .store = {}});
  }

 private:
  service& service_;
  wire::byte_buffer& out_;
};

} // namespace quorumd::api
