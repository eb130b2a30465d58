#include "daemon/kv/key_index.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>

namespace quorumd::kv {
namespace {

static_assert(std::numeric_limits<std::size_t>::digits == 64, "a hash has bits for its place and for its table");

/// The most records that Abseil puts into a table of 8,191 slots.
constexpr std::size_t table_records_max = 7168;
/// Keys that were chosen for their hashes must not blow up the directory. Beyond this limit their table grows instead.
constexpr std::size_t directory_entries_a_table_max = 8;

} // namespace

void key_index::add(record& r, std::size_t hash) {
  part_of(hash).records.lazy_emplace(lookup{hash, r.key()}, [&r](const auto& make) { make(&r); });
}

void key_index::insert(record& r, std::size_t hash) {
  if (part& p = part_of(hash); p.records.size() == table_records_max) {
    const bool has_room = 2 * directory_.size() <= directory_entries_a_table_max * parts_.size();
    if (p.depth < depth_ || has_room) split(p);
  }
  add(r, hash);
}

void key_index::erase(const record& r) {
  const std::size_t hash = hash_of(r.key());
  table& t = part_of(hash).records;
  t.erase(t.find(lookup{hash, r.key()}));
  if (t.size() < t.capacity() / 4) t.rehash(0); // shrinks it
}

void key_index::replace(const record& from, record& to) {
  const std::size_t hash = hash_of(to.key());
  table& t = part_of(hash).records;
  const auto at = t.find(lookup{hash, to.key()});
  QUORUMD_INVARIANT(at != t.end() && *at == &from, "a record that is replaced is in the index");
  const_cast<record*&>(*at) = &to; // its hash stays
}

void key_index::split(part& lower) {
  if (lower.depth == depth_) {
    std::vector<part*> doubled(2 * directory_.size());
    for (std::size_t i = 0; i < doubled.size(); ++i) doubled[i] = directory_[i / 2];
    directory_ = std::move(doubled);
    ++depth_;
  }
  ++lower.depth;
  part& upper = parts_.emplace_back();
  upper.first = lower.first + (std::uint64_t{1} << (place_bits - lower.depth));
  upper.depth = lower.depth;
  std::fill_n(&directory_[upper.first >> (place_bits - depth_)], std::size_t{1} << (depth_ - upper.depth), &upper);

  const table both = std::exchange(lower.records, {});
  lower.records.reserve(table_records_max);
  upper.records.reserve(table_records_max);
  for (const record* r : both) __builtin_prefetch(r);
  for (record* r : both) add(*r, hash_of(r->key()));
}

/// The expected share of all records: the inverse of place_of(), at both ends of the part.
double key_index::share_of(const part& p) {
  const double first = std::ldexp(static_cast<double>(p.first), -static_cast<int>(place_bits));
  const double end = first + std::ldexp(1.0, -static_cast<int>(p.depth));
  return std::sqrt(1 + 3 * end) - std::sqrt(1 + 3 * first);
}

key_tree::iterator key_index::fill(const key_tree& tree, key_tree::iterator at, std::size_t count) {
  for (std::size_t i = 0; at == tree.begin() && i < parts_.size(); ++i) // split() adds parts
    while (share_of(parts_[i]) * static_cast<double>(tree.size()) > table_records_max) split(parts_[i]);
  // In batches, so that the cache misses in the tables overlap.
  for (std::size_t added = 0; added < count && at != tree.end(); added += batch_max) {
    std::array<std::size_t, batch_max> hashes{};
    std::size_t n = 0;
    for (key_tree::iterator ahead = at; n < batch_max && ahead != tree.end(); ++ahead, ++n) {
      hashes[n] = hash_of(ahead->key());
      part_of(hashes[n]).records.prefetch(hint{hashes[n]});
    }
    for (std::size_t i = 0; i < n; ++i, ++at) insert(*at, hashes[i]);
  }
  return at;
}

std::size_t key_index::slots() const {
  std::size_t sum = 0;
  for (const part& p : parts_) sum += p.records.capacity();
  return sum;
}

std::size_t key_index::slots_of_largest() const {
  std::size_t most = 0;
  for (const part& p : parts_) most = std::max(most, p.records.capacity());
  return most;
}

} // namespace quorumd::kv
