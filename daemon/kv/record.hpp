#pragma once

#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string_view>

namespace quorumd::kv {

/// Bytes that never move, so that views of values stay valid. Empty bytes take no memory.
class stable_bytes {
 public:
  stable_bytes() = default;
  explicit stable_bytes(std::string_view bytes);

  [[nodiscard]] std::string_view view() const { return {data_.get(), size_}; }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  std::unique_ptr<char[]> data_;
  std::uint32_t size_ = 0;
};

/// One version of a key; a tombstone has version 0.
struct version {
  [[no_unique_address]] stable_bytes value;
  std::uint32_t sub = 0; ///< the place of the change within its revision
  revision create;
  revision mod;
  std::uint64_t number = 0; ///< the key's version as clients see it: 1 at creation
  lease_id lease;
  std::uint64_t hash = 0; ///< hash of the key and all other members; see version_hash

  [[nodiscard]] bool tombstone() const { return number == 0; }
};
static_assert(sizeof(version) == 56, "a million keys take a million of them");

/// A hash that is the same on every machine and in every process (XXH3). Strong enough that the sum of these tells two
/// histories apart.
[[nodiscard]] std::uint64_t version_hash(std::string_view key, const version& v);
/// XXH3 of the numbers, each as eight bytes.
[[nodiscard]] std::uint64_t hash_of(std::span<const std::uint64_t> numbers);
/// XXH3 of the bytes.
[[nodiscard]] std::uint64_t hash_of_text(std::string_view bytes);

/// The older versions of a key, oldest first. New ones are added at the back, and old ones removed at the front. A few
/// versions share one block; many are in a deque, so that no push moves more than a few, even if all history belongs to
/// one key. An empty queue takes one pointer.
class version_queue {
 public:
  version_queue() = default;
  version_queue(const version_queue&) = delete;
  version_queue& operator=(const version_queue&) = delete;
  ~version_queue();

  [[nodiscard]] std::size_t size() const {
    if (block_ == nullptr) return 0;
    return is_long() ? many().size() : block_->end - block_->head;
  }
  [[nodiscard]] const version& operator[](std::size_t i) const {
    return is_long() ? many()[i] : versions()[block_->head + i];
  }
  void push_back(version v);
  void pop_front();
  /// Removes and returns the newest of them.
  [[nodiscard]] version pop_back();

 private:
  struct block { // the versions follow it, or with capacity 0 a deque of them
    std::uint32_t head = 0;
    std::uint32_t end = 0;
    std::uint32_t capacity = 0;
  };
  static constexpr std::size_t versions_at =
      (sizeof(block) + alignof(version) - 1) / alignof(version) * alignof(version);
  [[nodiscard]] std::byte* contents() const { return reinterpret_cast<std::byte*>(block_) + versions_at; }
  [[nodiscard]] version* versions() const { return reinterpret_cast<version*>(contents()); }
  [[nodiscard]] bool is_long() const { return block_->capacity == 0; }
  [[nodiscard]] std::deque<version>& many() const { return *reinterpret_cast<std::deque<version>*>(contents()); }
  void move_to(std::size_t capacity);
  void become_long();
  void become_short();
  void release();

  block* block_ = nullptr;
};

/// A key with its versions, numbered from the oldest that is kept. The store holds it as long as it has a version.
class record {
 public:
  struct destroyer {
    void operator()(record* r) const;
  };
  using owner = std::unique_ptr<record, destroyer>;
  /// The key's bytes follow the record in memory: one allocation.
  [[nodiscard]] static owner make(std::string_view key);

  [[nodiscard]] std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size_}; }
  [[nodiscard]] bool live() const { return !newest_.tombstone(); }
  [[nodiscard]] const version& newest() const { return newest_; }
  /// The number of versions kept.
  [[nodiscard]] std::size_t size() const { return history_.size() + (newest_.mod ? 1 : 0); }
  [[nodiscard]] const version& operator[](std::size_t i) const { return i == history_.size() ? newest_ : history_[i]; }
  /// The number of versions written at or below the revision.
  [[nodiscard]] std::size_t up_to(revision r) const;
  /// The version that a read at the revision finds; null if the key did not exist then.
  [[nodiscard]] const version* at(revision r) const {
    if (newest_.mod <= r) [[likely]]
      return live() ? &newest_ : nullptr;
    return older_at(r);
  }
  /// The first version that reads at the floor or above can find; size() if there is none.
  [[nodiscard]] std::size_t first_readable(revision floor) const;

  /// Makes v the newest version. Its revision must be above the newest one's, which becomes history.
  void push(version v);
  /// Removes the newest version. The one before it becomes the newest again.
  void pop_newest();
  /// Removes the oldest version. There must be at least two.
  void pop_oldest() { history_.pop_front(); }

 private:
  explicit record(std::uint32_t key_size)
      : key_size_(key_size) {}
  ~record() = default;
  [[nodiscard]] const version* older_at(revision r) const;

  version newest_; ///< kept here because most reads and puts need no other version
  version_queue history_;
  std::uint32_t key_size_;
};

} // namespace quorumd::kv
