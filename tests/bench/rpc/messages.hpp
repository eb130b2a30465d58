#pragma once

#include "wire/peer_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <variant>
#include <vector>

/// Calls are forwarded commands of the peer protocol. All ways use the same codec for them, so that only the problem
/// under test differs.
namespace quorumd::bench {

inline constexpr std::size_t call_bytes = 256;

/// The command begins with the id, so it has at least eight bytes.
[[nodiscard]] wire::forward_request make_call(chunk_arena& arena, std::uint64_t id, std::size_t bytes = call_bytes);
/// The answer repeats the first eight bytes of the command.
[[nodiscard]] wire::forward_reply answer_to(const wire::forward_request& call);
/// Fails unless the message answers the call with that id.
void check_answer(const wire::peer_message& m, std::uint64_t id);

/// The next complete frame of the reader, if it has one. Fails on a bad frame.
[[nodiscard]] std::optional<std::span<const std::byte>> next_frame(wire::frame_reader& reader);

/// Decodes the bytes of a connection that has no peer_stream.
class inbox {
 public:
  explicit inbox(std::size_t read_bytes)
      : reader_(wire::peer_frame_max, read_bytes) {}

  [[nodiscard]] std::span<std::byte> room() { return reader_.prepare(); }
  /// Adds n bytes that were read into the room, and returns the messages that they complete.
  [[nodiscard]] std::span<wire::peer_message> received(std::size_t n);

 private:
  wire::frame_reader reader_;
  chunk_arena arena_{0}; // no large chunk for each of 1,000 connections
  std::vector<wire::peer_message> messages_;
};

} // namespace quorumd::bench
