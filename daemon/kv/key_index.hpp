#pragma once

#include "daemon/kv/key_tree.hpp"
#include "daemon/kv/record.hpp"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::kv {

/// Finds the record of a single key by the key's hash, with two cache misses instead of one for each level of the tree.
/// It consists of small tables, and splits one when it is full (extendible hashing). So no insert waits for more than
/// one small table, and the memory of a table that was split serves the next one.
class key_index {
 public:
  key_index() = default;
  key_index(const key_index&) = delete;
  key_index& operator=(const key_index&) = delete;

  /// The record of the key, or null.
  [[nodiscard]] record* find(std::string_view key) const {
    const std::size_t hash = hash_of(key);
    const table& t = part_of(hash).records;
    const auto at = t.find(lookup{hash, key});
    return at == t.end() ? nullptr : *at;
  }
  /// The most keys that find_all() takes.
  static constexpr std::size_t batch_max = 16;
  /// Like find() for each key, but the cache misses of all keys overlap.
  [[nodiscard]] std::array<const record*, batch_max> find_all(std::span<const std::string_view> keys) const {
    std::array<std::size_t, batch_max> hashes{};
    std::array<const record*, batch_max> found{};
    std::array<const table*, batch_max> tables{};
    const std::size_t n = std::min(keys.size(), batch_max);
    for (std::size_t i = 0; i < n; ++i) {
      hashes[i] = hash_of(keys[i]);
      tables[i] = &part_of(hashes[i]).records;
      tables[i]->prefetch(hint{hashes[i]});
    }
    for (std::size_t i = 0; i < n; ++i) (void)tables[i]->contains(hint{hashes[i]});
    for (std::size_t i = 0; i < n; ++i) {
      const table& t = *tables[i];
      if (const auto at = t.find(lookup{hashes[i], keys[i]}); at != t.end()) found[i] = *at;
    }
    return found;
  }
  /// Adds a record. Its key must not be present yet.
  void insert(record& r) { insert(r, hash_of(r.key())); }
  /// Adds all records of the tree to an empty index. It makes the tables first: one that is split reads its records.
  void fill(const key_tree& tree) { (void)fill(tree, tree.begin(), tree.size()); }
  /// Does so in slices: adds about `count` records, and returns where to continue.
  [[nodiscard]] key_tree::iterator fill(const key_tree& tree, key_tree::iterator at, std::size_t count);
  void erase(const record& r);
  /// Both records have the same key.
  void replace(const record& from, record& to);

  /// The number of records that all tables have room for, and that the largest one has room for.
  [[nodiscard]] std::size_t slots() const;
  [[nodiscard]] std::size_t slots_of_largest() const;

 private:
  struct lookup {
    std::size_t hash;
    std::string_view key;
  };
  /// A search for it finds nothing. It starts to load the records that may have this hash into the cache.
  struct hint {
    std::size_t hash;
  };
  [[nodiscard]] static std::size_t hash_of(std::string_view key) { return std::hash<std::string_view>{}(key); }
  struct hasher {
    using is_transparent = void;
    std::size_t operator()(const record* r) const { return hash_of(r->key()); }
    std::size_t operator()(const lookup& l) const { return l.hash; }
    std::size_t operator()(const hint& h) const { return h.hash; }
  };
  struct equal {
    using is_transparent = void;
    bool operator()(const record* a, const record* b) const { return a == b; }
    bool operator()(const record* a, const lookup& b) const { return a->key() == b.key; }
    bool operator()(const lookup& a, const record* b) const { return b->key() == a.key; }
    bool operator()(const record* a, const hint&) const {
      __builtin_prefetch(a);
      return false;
    }
  };
  using table = absl::flat_hash_set<record*, hasher, equal>;

  /// The records whose places begin with the same `depth` bits. `first` is the lowest of these places.
  struct part {
    table records;
    std::uint64_t first = 0;
    unsigned depth = 0;
  };

  static constexpr unsigned place_bits = 32;
  /// Low places are twice as likely as high ones. Otherwise all tables would be split at the same time, and then be
  /// half empty. For x between 0 and 1, the place is (2x + x * x) / 3.
  [[nodiscard]] static std::uint64_t place_of(std::size_t hash) {
    const std::uint64_t x = hash >> place_bits;
    return (2 * x + (x * x >> place_bits)) / 3;
  }
  [[nodiscard]] part& part_of(std::size_t hash) const { return *directory_[place_of(hash) >> (place_bits - depth_)]; }
  [[nodiscard]] static double share_of(const part& p);
  void insert(record& r, std::size_t hash);
  /// Never splits a table.
  void add(record& r, std::size_t hash);
  void split(part& lower);

  std::deque<part> parts_{1};
  std::vector<part*> directory_{&parts_.front()}; ///< by the first depth_ bits of a place
  unsigned depth_ = 0;
};

} // namespace quorumd::kv
