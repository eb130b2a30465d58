#pragma once

#include "consensus/types/chunk.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/codec_error.hpp"
#include "wire/frame.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_message.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::wire {

inline constexpr std::size_t traffic_classes = 3;

[[nodiscard]] traffic traffic_of(const raft::message& m);
[[nodiscard]] traffic traffic_of(const peer_message& m);

// Limits for decoders. Encoders respect them.
inline constexpr std::size_t control_frame_max = std::size_t{1024} * 1024;
inline constexpr std::size_t bulk_frame_max = snapshot_chunk_bytes_max + std::size_t{64} * 1024;
inline constexpr std::size_t heartbeats_per_frame_max = 8192;
inline constexpr std::size_t members_max = 1024;

struct group_heartbeat {
  group_id group;
  raft::heartbeat body;
};
struct group_heartbeat_response {
  group_id group;
  raft::heartbeat_response body;
};

/// The reason for closing a stream, sent as its last message.
struct goodbye {
  enum class cause : std::uint8_t {
    error = 0,     ///< a bad frame, silence, …
    refused = 1,   ///< the handshake failed
    duplicate = 2, ///< another stream between the two nodes is used instead
    stopping = 3,  ///< the sender stops
  };
  cause why = cause::error;
  std::string reason;
  log_index removed_at; ///< for `refused`, see removed_by()
  bool split = false;   ///< for `refused`, see find_split()
};

// Each function appends a frame. Long lists of heartbeats need several frames.
void encode_peer(byte_buffer& out, const peer_message& m);
void encode_peer(byte_buffer& out, group_id group, const raft::message& m);
void encode_heartbeats(byte_buffer& out, std::span<const group_heartbeat> list);
void encode_heartbeats(byte_buffer& out, std::span<const group_heartbeat_response> list);
void encode_hello(byte_buffer& out, const hello& h);
void encode_goodbye(byte_buffer& out, goodbye::cause why, std::string_view reason, log_index removed_at = {},
                    bool split = false);
void encode_probe(byte_buffer& out);
void encode_probe_reply(byte_buffer& out);
/// Appends a piece of a frame that is too large to send at once.
void encode_piece(byte_buffer& out, std::span<const std::byte> bytes);

/// The type of a frame. Only `messages` contains any.
enum class peer_signal : std::uint8_t { messages, probe, probe_reply };

/// A part of a larger frame. The parts arrive in order.
struct frame_piece {
  std::span<const std::byte> bytes;
};
using peer_frame = std::variant<peer_signal, goodbye, frame_piece>;

/// Reads a frame of an established stream that `source` has just returned, and appends its messages. Entries and blobs
/// refer to the source's chunk. Terms, indexes, counts and checksums are checked. The entries of an append are dense,
/// ascending, and follow prev_index. The bytes of a piece refer to the frame.
[[nodiscard]] decoded<peer_frame> decode_peer(std::span<const std::byte> frame, frame_reader& source,
                                              chunk_arena& arena, std::vector<peer_message>& out);
/// Reads the first frame of a stream.
[[nodiscard]] decoded<std::variant<hello, goodbye>> decode_greeting(std::span<const std::byte> frame);

} // namespace quorumd::wire
