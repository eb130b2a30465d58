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

namespace {

std::uint64_t hash_with_key(std::uint64_t key_hash, const version_parts& v) {
  static const std::uint64_t of_nothing = hash_of_text("");
  const std::uint64_t parts[] = {key_hash,
                                 v.value.empty() ? of_nothing : hash_of_text(v.value),
                                 v.create.value(),
                                 v.mod.value(),
                                 v.sub,
                                 v.number,
                                 v.lease.value()};
  return XXH3_64bits(parts, sizeof parts);
}

} // namespace

// Inlined, the hash of the parts needs no branch on their length.
[[gnu::flatten]] std::uint64_t version_hash(std::string_view key, const version_parts& v) {
  return hash_with_key(hash_of_text(key), v);
}

[[gnu::flatten]] deletion_hashes version::hashes_of_deletion(std::string_view key, revision at,
                                                             std::uint32_t place) const {
  const std::uint64_t key_hash = hash_of_text(key);
  return {.deleted = keeps_hash(size_) ? words()[own_words()] : hash_with_key(key_hash, parts(stored())),
          .tombstone = hash_with_key(key_hash, {.mod = at, .sub = place})};
}

constinit const version version::none{version_parts(), 0, false};

version::owner version::make(page_heap& pages, const version_parts& parts, std::uint64_t hash) {
  QUORUMD_INVARIANT(parts.value.size() <= value_bytes_max, "a value is smaller than 256 MiB");
  return allocate(pages, parts, hash, parts.value.size(), nullptr);
}

version::owner version::make(page_heap& pages, const version_parts& parts, std::uint64_t hash, const version& base) {
  const std::size_t value_bytes = size_after_delta(base.stored(), parts.value);
  QUORUMD_INVARIANT(!base.is_packed() && may_use_base(value_bytes, base.size()), "a base is whole, and not too large");
  use_counts& counts = base.uses();
  QUORUMD_INVARIANT(counts.versions != users_max, "the users of a base can be counted");
  ++counts.versions;
  counts.is_shared = 1;
  return allocate(pages, parts, hash, value_bytes, &base);
}

version::owner version::make_linked_tombstone(page_heap& pages, revision mod, std::uint32_t sub,
                                              const version& before) {
  auto* const made = new (pages.allocate(sizeof(version) + sizeof(void*))) version({.mod = mod, .sub = sub}, 0, false);
  made->link_to(before);
  return owner(made);
}

version::owner version::allocate(page_heap& pages, const version_parts& parts, std::uint64_t hash,
                                 std::size_t value_bytes, const version* base) {
  static_assert(sizeof(use_counts) == 8 && sizeof(base_link) == 16, "extra() counts one word and two");
  const std::size_t words = version(parts, value_bytes, base != nullptr).extra();
  void* const memory = pages.allocate(sizeof(version) + words * sizeof(std::uint64_t) + parts.value.size());
  auto* const made = new (memory) version(parts, value_bytes, base != nullptr);
  auto* next = reinterpret_cast<std::uint64_t*>(made + 1);
  if (made->form_ == form::later) {
    *next++ = parts.create.value();
    *next++ = parts.number;
  }
  if (keeps_hash(value_bytes)) *next++ = hash;
  if (base != nullptr) {
    new (next) base_link{base, parts.value.size()};
    next += 2;
  } else if (is_packable(value_bytes)) {
    new (next++) use_counts();
  }
  if (parts.lease) *next++ = parts.lease.value();
  std::copy(parts.value.begin(), parts.value.end(), reinterpret_cast<char*>(next));
  return owner(made);
}

void version::release(const version* v) {
  const version& whole = v->base();
  if (v->packed_) v->free();
  if (--whole.uses().versions == 0) whole.free();
}

void version::copy_value_to(std::span<char> into) const {
  const bool is_decoded = apply_delta(base().stored(), delta(), into);
  QUORUMD_INVARIANT(is_decoded, "a delta in memory is still as it was when it was checked");
}

} // namespace quorumd::kv
