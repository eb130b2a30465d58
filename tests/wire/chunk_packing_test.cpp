#include "wire/chunk_packing.hpp"

#include "tests/support/packed_frame.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

namespace chunk_packing_test {

using namespace quorumd;
using namespace quorumd::wire;
using quorumd::testing::packed_frame;

namespace {

std::span<const std::byte> bytes_of(const std::string& text) {
  return std::as_bytes(std::span(text));
}

std::string records(std::size_t bytes) {
  std::string text;
  for (std::size_t n = 0; text.size() < bytes; ++n)
    text += R"({"id":)" + std::to_string(n * 7919) + R"(,"kind":"sensor","state":"ok"})";
  text.resize(bytes);
  return text;
}

std::string noise(std::size_t bytes) {
  std::mt19937_64 random(1); // NOLINT: the same on every run
  std::string text(bytes, ' ');
  for (char& c : text) c = static_cast<char>(random());
  return text;
}

snapshot_chunk chunk_of(std::span<const std::byte> frame, std::size_t packed_of) {
  snapshot_chunk c;
  c.bytes.bytes = frame;
  c.packed_of = packed_of;
  return c;
}

/// The reason for the refusal; empty if the frame is accepted.
std::string refusal(std::span<const std::byte> frame, std::size_t packed_of) {
  chunk_unpacker unpacker;
  const auto plain = unpacker.unpack(chunk_of(frame, packed_of));
  if (plain) return {};
  CHECK(plain.error().code() == codec_errc::packing);
  return plain.error().what();
}

bool says(const std::string& text, const char* part) {
  CAPTURE(text);
  return text.contains(part);
}

} // namespace

// Each chunk is a separate frame, so it can be read in any order.
TEST_CASE("packed chunks are restored independently") {
  chunk_unpacker unpacker;
  std::vector<std::string> plain{records(snapshot_chunk_bytes_max), records(100), std::string(1000, 'x')};
  std::vector<shared_bytes> packed;
  for (const std::string& p : plain) packed.push_back(packed_frame(bytes_of(p)));
  for (const std::size_t i : {2, 0, 1, 0}) {
    const auto back = unpacker.unpack(chunk_of(packed[i].bytes, plain[i].size()));
    REQUIRE(back.has_value());
    CHECK(std::ranges::equal(*back, bytes_of(plain[i])));
  }
}

TEST_CASE("a chunk that is not packed is returned unchanged") {
  chunk_unpacker unpacker;
  const std::string plain = records(500);
  const auto same = unpacker.unpack(chunk_of(bytes_of(plain), 0));
  REQUIRE(same.has_value());
  CHECK(same->data() == bytes_of(plain).data());
}

// The unpacker never allocates more than the announced size, nor more than the maximum of a chunk.
TEST_CASE("a frame with more or fewer bytes than announced is refused") {
  const std::string plain = records(5000);
  const shared_bytes frame = packed_frame(bytes_of(plain));
  CHECK(refusal(frame.bytes, 5000).empty());
  CHECK(says(refusal(frame.bytes, 4999), "too small"));
  CHECK(says(refusal(frame.bytes, 5001), "5001 bytes were announced, and there are 5000"));
  CHECK(says(refusal(frame.bytes, snapshot_chunk_bytes_max + 1), "more bytes than the maximum of a chunk"));
  const shared_bytes bomb = packed_frame(bytes_of(std::string(std::size_t{64} << 20, '\0')));
  REQUIRE(bomb.bytes.size() < snapshot_chunk_bytes_max);
  CHECK(says(refusal(bomb.bytes, snapshot_chunk_bytes_max), "too small"));
}

// The frame's checksum detects any changed bit.
TEST_CASE("a damaged frame is refused, and the unpacker still accepts good ones") {
  chunk_unpacker unpacker;
  const std::string plain = records(3000);
  const shared_bytes packed = packed_frame(bytes_of(plain));
  const std::vector<std::byte> sound(packed.bytes.begin(), packed.bytes.end());
  for (std::size_t bit = 0; bit < sound.size() * 8; ++bit) {
    CAPTURE(bit);
    std::vector<std::byte> damaged = sound;
    damaged[bit / 8] ^= std::byte{1} << bit % 8;
    const auto back = unpacker.unpack(chunk_of(damaged, plain.size()));
    // Some bits of the header only tell how much memory a streaming reader needs.
    CHECK((back.has_error() || std::ranges::equal(*back, bytes_of(plain))));
  }
  CHECK(says(refusal(bytes_of(noise(100)), 5000), "cannot be unpacked"));
  CHECK(says(refusal(std::span(sound).first(sound.size() - 5), plain.size()), "cannot be unpacked"));
  CHECK(unpacker.unpack(chunk_of(sound, plain.size())).has_value());
}

} // namespace chunk_packing_test
