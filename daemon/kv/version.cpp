#include "daemon/kv/version.hpp"

#include "consensus/types/invariant.hpp"

// Includes the functions in this file, because a call for each hash would cost more than hashing a key.
#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <bit>
#include <new>

namespace quorumd::kv {

// The hashes are stored in snapshots. So their input and its order are part of the format.
static_assert(std::endian::native == std::endian::little, "hashes are of numbers as a little-endian machine has them");

std::uint64_t hash_of(std::span<const std::uint64_t> numbers) {
  return XXH3_64bits(numbers.data(), numbers.size_bytes());
}

std::uint64_t hash_of_text(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

// Inlined, the hash of the parts needs no branch on their length.
[[gnu::flatten]] std::uint64_t version_hash(std::string_view key, const version_parts& v) {
  static const std::uint64_t of_nothing = hash_of_text("");
  const std::uint64_t parts[] = {hash_of_text(key),
                                 v.value.empty() ? of_nothing : hash_of_text(v.value),
                                 v.create.value(),
                                 v.mod.value(),
                                 v.sub,
                                 v.number,
                                 v.lease.value()};
  return XXH3_64bits(parts, sizeof parts);
}

constinit const version version::none{version_parts()};

version::owner version::make(const version_parts& parts, std::uint64_t hash) {
  QUORUMD_INVARIANT(parts.value.size() <= value_bytes_max, "a value is smaller than 512 MiB");
  const std::size_t words = version(parts).extra();
  void* const memory = ::operator new(sizeof(version) + words * sizeof(std::uint64_t) + parts.value.size());
  auto* const made = new (memory) version(parts);
  auto* next = reinterpret_cast<std::uint64_t*>(made + 1);
  if (made->form_ == form::later) {
    *next++ = parts.create.value();
    *next++ = parts.number;
  }
  if (keeps_hash(parts.value.size())) *next++ = hash;
  if (parts.lease) *next++ = parts.lease.value();
  std::copy(parts.value.begin(), parts.value.end(), reinterpret_cast<char*>(next));
  return owner(made);
}

} // namespace quorumd::kv
