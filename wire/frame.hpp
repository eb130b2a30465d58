#pragma once

#include "consensus/types/chunk.hpp"
#include "wire/codec_error.hpp"

#include <cstddef>
#include <optional>
#include <span>

namespace quorumd::wire {

/// A stream is a sequence of standard Cap'n Proto messages with one segment: u32 0 (segments - 1), u32 words, the
/// segment. Little-endian.
inline constexpr std::size_t frame_header_bytes = 8;
inline constexpr std::size_t peer_frame_max = std::size_t{14} * 1024 * 1024;

/// Writes a frame's header before its content.
void write_frame_header(std::byte* at, std::size_t content_bytes);
/// The size of the first frame, with its header. Only for frames that this process wrote.
[[nodiscard]] std::size_t frame_bytes(std::span<const std::byte> frames);

/// Splits a stream into frames without copying them. Bytes are read into a chunk, and each frame's content is an 8-byte
/// aligned part of it. The header is checked before memory is allocated. Shared frames keep their chunk; the memory of
/// other frames is reused.
class frame_reader {
 public:
  /// `read_bytes` is the size of one read: a multiple of 8, at least 64.
  explicit frame_reader(std::size_t frame_bytes_max, std::size_t read_bytes = std::size_t{256} * 1024);
  void allow(std::size_t frame_bytes_max) { frame_bytes_max_ = frame_bytes_max; }

  /// Returns room for the next read, at least one byte. Earlier results of next() become invalid, unless they were
  /// shared.
  [[nodiscard]] std::span<std::byte> prepare();
  /// The size of the incomplete frame, as far as it is known; 0 if there is none. next() must have checked its header.
  [[nodiscard]] std::size_t wanted() const { return pending_bytes() == 0 ? 0 : needed(); }
  /// Adds n bytes that were read into the room.
  void commit(std::size_t n);
  /// The content of the next complete frame; nothing if more must be read first. After an error the stream is unusable,
  /// except that skip() can pass over a frame with `frame_too_large`.
  [[nodiscard]] decoded<std::optional<std::span<const std::byte>>> next();
  /// After `frame_too_large`: the first bytes of the content that were read, up to front_bytes.
  [[nodiscard]] std::span<const std::byte> front() const;
  static constexpr std::size_t front_bytes = 64;
  /// After `frame_too_large`: discards that frame, including the bytes that have not arrived yet. Returns false,
  /// without effect, if it announces more than `bytes_max`.
  [[nodiscard]] bool skip(std::size_t bytes_max);
  /// Keeps all frames returned so far valid as long as the reference exists.
  [[nodiscard]] chunk_ref share();

  /// Sets the size of the next reads.
  void set_read_bytes(std::size_t n);

  /// Bytes that were read and not returned yet.
  [[nodiscard]] std::size_t pending_bytes() const { return end_ - begin_; }

 private:
  [[nodiscard]] std::size_t needed() const;
  void drop_skipped();
  void move_to(chunk_ref target, std::size_t at);

  std::size_t frame_bytes_max_;
  std::size_t read_bytes_ = 0;
  chunk_ref chunk_;
  std::size_t shared_ = 0; ///< bytes at the chunk's front that others may use
  std::size_t begin_ = 0;  ///< start of the bytes not returned yet
  std::size_t end_ = 0;
  std::size_t skip_bytes_ = 0; ///< remaining bytes of a skipped frame
};

} // namespace quorumd::wire
