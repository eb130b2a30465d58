#pragma once

#include "coro/clock.hpp"
#include "daemon/client/protocol.hpp"
#include "daemon/node/requests/request.hpp"
#include "wire/byte_buffer.hpp"

#include <cstdint>
#include <string_view>

/// Encodes the group's answers as replies of quorumd's own protocol. On the group's loop.
namespace quorumd::api {

// The kind of a request, in the slot of its reply_to.
inline constexpr std::uint32_t native_plain_slot = 0;
inline constexpr std::uint32_t native_health_slot = 1;

inline void encode_native(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) {
  client::encode_reply(out, to.id, r);
}

inline void encode_native(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r,
                          const coro::clock& time) {
  if (to.slot == native_health_slot)
    client::encode_reply(
        out, to.id,
        client::health_reply{
            .serving = true, .reason = {}, .unix_ms = time.calendar_ms(), .boot_ms = time.boot_us() / 1000});
  else
    client::encode_reply(out, to.id, r);
}

inline void encode_native(wire::byte_buffer& out, const node::reply_to& to, const client::client_error& e) {
  if (to.slot == native_health_slot)
    client::encode_reply(out, to.id, client::health_reply{.serving = false, .reason = e.text});
  else
    client::encode_reply(out, to.id, e);
}

} // namespace quorumd::api
