#pragma once

#include "wire/capnp.hpp"

#include "consensus/types/invariant.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/codec_error.hpp"
#include "wire/frame.hpp"

#include <cstddef>
#include <cstring>
#include <span>
#include <string_view>

/// Functions to build messages in place, for the .cpp files of this folder. They first compute a maximum size from the
/// values of the message, so the message always fits into one segment.
namespace quorumd::wire::detail {

inline constexpr std::size_t word_bytes = sizeof(capnp::word);

template <class T>
inline constexpr std::size_t struct_words = T::_capnpPrivate::dataWordSize + T::_capnpPrivate::pointerCount;
[[nodiscard]] constexpr std::size_t data_words(std::size_t bytes) {
  return (bytes + word_bytes - 1) / word_bytes;
}
[[nodiscard]] constexpr std::size_t text_words(std::size_t bytes) {
  return data_words((bytes < text_bytes_max ? bytes : text_bytes_max) + 1);
}
template <class T>
[[nodiscard]] constexpr std::size_t list_words(std::size_t count) {
  return 1 + count * struct_words<T>;
}
/// The root pointer and the root.
template <class T>
inline constexpr std::size_t root_words = 1 + struct_words<T>;

/// Builds a message in the caller's memory. The message must fit into one segment.
class segment_builder final : public capnp::MessageBuilder {
 public:
  segment_builder(std::byte* at, std::size_t words)
      : at_(at)
      , words_(words) {}
  ~segment_builder() noexcept(false) override = default;

  kj::ArrayPtr<capnp::word> allocateSegment(unsigned minimum_words) override {
    QUORUMD_INVARIANT(!given_ && minimum_words <= words_, "an encoded message fits into its computed maximum");
    given_ = true;
    return {reinterpret_cast<capnp::word*>(at_), words_};
  }
  [[nodiscard]] std::size_t used_bytes() {
    const auto segments = getSegmentsForOutput();
    QUORUMD_INVARIANT(segments.size() == 1, "a message has one segment");
    return segments[0].size() * word_bytes;
  }

 private:
  std::byte* at_;
  std::size_t words_;
  bool given_ = false;
};

/// Builds a message of at most `words_max` words at the address and returns its size. The last `blob_words` are data
/// that `fill` must write completely and last. All other words are cleared here.
template <class Root, class Fill>
std::size_t build_at(std::byte* at, std::size_t words_max, std::size_t blob_words, Fill fill) {
  std::memset(at, 0, (words_max - blob_words) * word_bytes);
  segment_builder builder(at, words_max);
  fill(builder.initRoot<Root>());
  return builder.used_bytes();
}

/// Appends a frame and returns its segment.
template <class Root, class Fill>
std::span<std::byte> append_frame(byte_buffer& out, std::size_t words_max, std::size_t blob_words, Fill fill) {
  std::byte* at = out.prepare(frame_header_bytes + words_max * word_bytes);
  const std::size_t used = build_at<Root>(at + frame_header_bytes, words_max, blob_words, fill);
  write_frame_header(at, used);
  out.commit(frame_header_bytes + used);
  return {at + frame_header_bytes, used};
}
template <class Root, class Fill>
std::span<std::byte> append_frame(byte_buffer& out, std::size_t words_max, Fill fill) {
  return append_frame<Root>(out, words_max, 0, fill);
}

[[nodiscard]] inline capnp::Data::Reader data(std::string_view bytes) {
  return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};
}
[[nodiscard]] inline capnp::Data::Reader data(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};
}
/// Copies the text, or its first text_bytes_max bytes. The view need not end with a zero.
template <class Builder>
void copy_text(std::string_view whole, Builder init) {
  const std::string_view text = whole.substr(0, text_bytes_max);
  if (text.empty()) return;
  capnp::Text::Builder to = init(static_cast<unsigned>(text.size()));
  std::memcpy(to.begin(), text.data(), text.size());
}

} // namespace quorumd::wire::detail
