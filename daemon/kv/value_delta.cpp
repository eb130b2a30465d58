#include "daemon/kv/value_delta.hpp"

#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"

#include <algorithm>
#include <cstdint>
#include <lz4.h>

namespace quorumd::kv {
namespace {

// LZ4 refers back 64 KiB at most. A block and one margin together stay below that.
constexpr std::size_t delta_block_bytes = std::size_t{32} * 1024;
constexpr std::size_t delta_margin_bytes = std::size_t{16} * 1024;
constexpr std::size_t delta_head_bytes = 4;
constexpr std::size_t block_head_bytes = 2;

std::string_view dictionary_at(std::string_view base, std::size_t offset) {
  const std::size_t begin = std::min(base.size(), offset - std::min(offset, delta_margin_bytes));
  return base.substr(begin, offset + delta_block_bytes + delta_margin_bytes - begin);
}

int lz4_size(std::size_t bytes) {
  return static_cast<int>(bytes);
}

/// Takes a length in LZ4's block format: four bits of the token, and further bytes if these are all set.
std::size_t take_length(std::size_t bits, std::string_view& block) {
  std::size_t length = bits;
  for (bool goes_on = bits == 15; goes_on && !block.empty(); block.remove_prefix(1)) {
    length += static_cast<std::uint8_t>(block.front());
    goes_on = block.front() == '\xff';
  }
  return length;
}

} // namespace

std::optional<std::size_t> make_delta(std::string_view base, std::string_view value, std::span<char> into) {
  QUORUMD_INVARIANT(may_use_base(value.size(), base.size()), "only values of a similar size are compared");
  if (base == value) return 0;
  if (into.size() < delta_head_bytes) return std::nullopt;
  store_le(reinterpret_cast<std::byte*>(into.data()), static_cast<std::uint32_t>(value.size()));
  std::size_t used = delta_head_bytes;
  thread_local LZ4_stream_t stream{}; // each dictionary resets it
  for (std::size_t at = 0; at < value.size(); at += delta_block_bytes) {
    if (into.size() <= used + block_head_bytes) return std::nullopt;
    const std::string_view dictionary = dictionary_at(base, at);
    const std::string_view block = value.substr(at, delta_block_bytes);
    const std::span<char> rest = into.subspan(used + block_head_bytes);
    LZ4_loadDict(&stream, dictionary.data(), lz4_size(dictionary.size()));
    const int made = LZ4_compress_fast_continue(&stream, block.data(), rest.data(), lz4_size(block.size()),
                                                lz4_size(rest.size()), 1);
    if (made <= 0) return std::nullopt;
    store_le(reinterpret_cast<std::byte*>(&into[used]), static_cast<std::uint16_t>(made));
    used += block_head_bytes + static_cast<std::size_t>(made);
  }
  return used;
}

std::size_t size_after_delta(std::string_view base, std::string_view delta) {
  if (delta.empty()) return base.size();
  return delta.size() < delta_head_bytes ? 0 : load_le<std::uint32_t>(reinterpret_cast<const std::byte*>(delta.data()));
}

bool apply_delta(std::string_view base, std::string_view delta, std::span<char> into) {
  const std::size_t size = size_after_delta(base, delta);
  QUORUMD_INVARIANT(!into.empty() && into.size() <= size, "no more than the value is asked for");
  if (delta.empty()) {
    std::ranges::copy(base.substr(0, into.size()), into.begin());
    return true;
  }
  delta.remove_prefix(delta_head_bytes);
  for (std::size_t at = 0; at < into.size(); at += delta_block_bytes) {
    if (delta.size() < block_head_bytes) return false;
    const std::size_t stored = load_le<std::uint16_t>(reinterpret_cast<const std::byte*>(delta.data()));
    delta.remove_prefix(block_head_bytes);
    if (stored == 0 || stored > delta.size()) return false;
    const std::string_view dictionary = dictionary_at(base, at);
    const int expected = lz4_size(std::min(delta_block_bytes, into.size() - at));
    if (into.size() < std::min(size, at + delta_block_bytes))
      return LZ4_decompress_safe_partial_usingDict(delta.data(), &into[at], lz4_size(stored), expected, expected,
                                                   dictionary.data(), lz4_size(dictionary.size())) == expected;
    if (LZ4_decompress_safe_usingDict(delta.data(), &into[at], lz4_size(stored), expected, dictionary.data(),
                                      lz4_size(dictionary.size())) != expected)
      return false;
    delta.remove_prefix(stored);
  }
  return delta.empty() || into.size() < size;
}

/// A block is a series of literals, each followed by a match, except the last. A match that reaches back beyond the
/// block's output begins in the dictionary. LZ4 has no call that tells them.
void for_each_copied(std::string_view base, std::string_view delta,
                     absl::FunctionRef<void(std::size_t, std::size_t)> copied) {
  constexpr std::size_t distance_bytes = 2;
  constexpr std::size_t match_bytes_least = 4;
  if (delta.empty()) return copied(0, base.size());
  delta.remove_prefix(delta_head_bytes);
  for (std::size_t at = 0; !delta.empty(); at += delta_block_bytes) {
    const std::size_t stored = load_le<std::uint16_t>(reinterpret_cast<const std::byte*>(delta.data()));
    std::string_view block = delta.substr(block_head_bytes, stored);
    delta.remove_prefix(block_head_bytes + stored);
    const std::string_view dictionary = dictionary_at(base, at);
    const auto dictionary_end = static_cast<std::size_t>(dictionary.data() - base.data()) + dictionary.size();
    for (std::size_t made = 0; !block.empty();) {
      const auto token = static_cast<std::uint8_t>(block.front());
      block.remove_prefix(1);
      const std::size_t literals = take_length(token >> 4U, block);
      if (block.size() < literals + distance_bytes) break;
      const std::size_t distance = load_le<std::uint16_t>(reinterpret_cast<const std::byte*>(&block[literals]));
      block.remove_prefix(literals + distance_bytes);
      const std::size_t match = match_bytes_least + take_length(token & 15U, block);
      made += literals;
      if (distance > made) {
        const std::size_t back = distance - made;
        QUORUMD_INVARIANT(back <= dictionary.size(), "a delta that was decoded stays within its dictionary");
        copied(dictionary_end - back, std::min(match, back));
      }
      made += match;
    }
  }
}

} // namespace quorumd::kv
