#pragma once

#include "wire/capnp.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_codec.hpp"
#include "wire/schema/peer.capnp.h"

/// Reads the first and the last message of a stream. Call these within decode_segment(), which reports their errors.
namespace quorumd::wire::detail {

[[nodiscard]] hello read_hello(schema::Hello::Reader from);
[[nodiscard]] goodbye read_goodbye(schema::Goodbye::Reader from);

} // namespace quorumd::wire::detail
