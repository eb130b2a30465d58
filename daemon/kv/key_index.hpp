#pragma once

#include "daemon/kv/key_tree.hpp"
#include "daemon/kv/record.hpp"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <limits>
#include <span>
#include <string_view>

namespace quorumd::kv {

/// Finds the record of a single key by the key's hash, with two cache misses instead of one for each level of the tree.
/// Never iterate over it: the order differs between processes. It consists of many small tables, so that no insert
/// waits while a table of millions grows.
class key_index {
 public:
  /// The record of the key, or null.
  [[nodiscard]] record* find(std::string_view key) const {
    const std::size_t hash = hash_of(key);
    const table& t = tables_[place(hash)];
    const auto at = t.find(lookup{hash, key});
    return at == t.end() ? nullptr : *at;
  }
  /// The most keys that find_all() takes.
  static constexpr std::size_t batch_max = 16;
  /// Like find() for each key, but the cache misses of all keys overlap.
  [[nodiscard]] std::array<const record*, batch_max> find_all(std::span<const std::string_view> keys) const {
    std::array<std::size_t, batch_max> hashes{};
    std::array<const record*, batch_max> found{};
    const std::size_t n = std::min(keys.size(), batch_max);
    for (std::size_t i = 0; i < n; ++i) {
      hashes[i] = hash_of(keys[i]);
      tables_[place(hashes[i])].prefetch(hint{hashes[i]});
    }
    for (std::size_t i = 0; i < n; ++i) (void)tables_[place(hashes[i])].contains(hint{hashes[i]});
    for (std::size_t i = 0; i < n; ++i) {
      const table& t = tables_[place(hashes[i])];
      if (const auto at = t.find(lookup{hashes[i], keys[i]}); at != t.end()) found[i] = *at;
    }
    return found;
  }
  /// Adds a record. Its key must not be present yet.
  void insert(record& r) { tables_[place(hash_of(r.key()))].insert(&r); }
  /// Adds all records of the tree to an empty index. It sizes the tables first: one that grows reads its records.
  void fill(const key_tree& tree) {
    for (table& t : tables_) t.reserve(tree.size() / tables_.size());
    constexpr int lead = 8; // records whose place in a table is on its way into the cache
    key_tree::iterator ahead = tree.begin();
    for (int i = 0; i < lead && ahead != tree.end(); ++i) ++ahead;
    for (key_tree::iterator at = tree.begin(); at != tree.end(); ++at) {
      if (ahead != tree.end()) {
        const std::size_t hash = hash_of(ahead->key());
        tables_[place(hash)].prefetch(hint{hash});
        ++ahead;
      }
      insert(*at);
    }
  }
  void erase(const record& r) {
    const std::size_t hash = hash_of(r.key());
    table& t = tables_[place(hash)];
    t.erase(t.find(lookup{hash, r.key()}));
  }

 private:
  static constexpr std::size_t table_bits = 8;

  struct lookup {
    std::size_t hash;
    std::string_view key;
  };
  /// A search for it finds nothing. It starts to load the records that may have this hash into the cache.
  struct hint {
    std::size_t hash;
  };
  [[nodiscard]] static std::size_t hash_of(std::string_view key) { return std::hash<std::string_view>{}(key); }
  [[nodiscard]] static std::size_t place(std::size_t hash) {
    return hash >> (std::numeric_limits<std::size_t>::digits - table_bits);
  }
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

  std::array<table, std::size_t{1} << table_bits> tables_;
};

} // namespace quorumd::kv
