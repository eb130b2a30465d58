#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/version.hpp"
#include "daemon/kv/version_list.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace quorumd::kv {

/// A key with its versions, numbered from the oldest that is kept. The store holds it as long as it has a version.
class record {
 public:
  struct destroyer {
    void operator()(record* r) const;
  };
  using owner = std::unique_ptr<record, destroyer>;
  /// The key's bytes follow the record's members in memory: one allocation.
  [[nodiscard]] static owner make(page_heap& pages, std::string_view key);

  [[nodiscard]] std::string_view key() const { return {reinterpret_cast<const char*>(this) + key_at, key_size_}; }
  /// The size of its allocation.
  [[nodiscard]] std::size_t memory_bytes() const { return memory_bytes_of(key_size_); }
  [[nodiscard]] bool live() const { return !newest().tombstone(); }
  /// version::none if the record has no version.
  [[nodiscard]] const version& newest() const { return versions_.newest(); }
  /// The number of versions kept.
  [[nodiscard]] std::size_t size() const { return versions_.size(); }
  [[nodiscard]] const version& operator[](std::size_t i) const { return versions_[i]; }
  /// The number of versions written at or below the revision.
  [[nodiscard]] std::size_t up_to(revision r) const;
  /// The version that a read at the revision finds; null if the key did not exist then.
  [[nodiscard]] const version* at(revision r) const {
    if (const version& v = newest(); v.mod <= r) [[likely]]
      return v.tombstone() ? nullptr : &v;
    return older_at(r);
  }
  /// The first version that reads at the floor or above can find; size() if there is none.
  [[nodiscard]] std::size_t first_readable(revision floor) const;
  /// Starts to load the list of versions into the cache.
  void prefetch_versions() const { versions_.prefetch(); }
  /// Likewise the oldest versions themselves, at most so many.
  void prefetch_oldest(std::size_t most) const {
    for (std::size_t i = 0, n = size(); i < n && i < most; ++i) versions_[i].prefetch();
  }

  /// Makes v the newest version. Its revision must be above the newest one's, which becomes history.
  void push(version::owner v);
  /// Likewise for a tombstone. The key must be live.
  void push_tombstone(page_heap& pages, revision mod, std::uint32_t sub);
  /// Removes the newest version. The one before it becomes the newest again.
  void pop_newest() { versions_.pop_back(); }
  /// Removes the oldest version. There must be at least two.
  void pop_oldest() { versions_.pop_front(); }
  /// Puts a copy in the place of a version, and returns the original.
  [[nodiscard]] version::owner replace(page_heap& pages, std::size_t i, version::owner copy) {
    return versions_.replace(pages, i, std::move(copy));
  }
  /// For a new record that takes the place of another one.
  void take_versions(record& from) { versions_.swap(from.versions_); }

 private:
  /// The key begins in the record's padding. So a record with a key of 20 bytes takes 32.
  static constexpr std::size_t key_at = sizeof(version_list) + sizeof(std::uint32_t);

  explicit record(std::uint32_t key_size)
      : key_size_(key_size) {}
  ~record() = default;
  [[nodiscard]] static std::size_t memory_bytes_of(std::size_t key_bytes) {
    return std::max(sizeof(record), key_at + key_bytes);
  }
  [[nodiscard]] const version* older_at(revision r) const;

  version_list versions_;
  std::uint32_t key_size_;
};

} // namespace quorumd::kv
