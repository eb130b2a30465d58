#pragma once

#include "daemon/kv/version.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

namespace quorumd::kv {

/// Owns the versions of a key, oldest first. It is one pointer: to the only version, to its tombstone, to a ring of a
/// few, or to a deque of many. So a key without history pays nothing for it, its deletion takes one allocation, and no
/// push moves more than a few pointers, even if all history belongs to one key.
class version_list {
 public:
  version_list() = default;
  version_list(const version_list&) = delete;
  version_list& operator=(const version_list&) = delete;
  ~version_list();

  [[nodiscard]] std::size_t size() const {
    if (is(form::one)) return tagged_ == nullptr ? 0 : 1;
    if (is(form::few)) return few().size;
    return is(form::deleted) ? 2 : many().size();
  }
  [[nodiscard]] const version& operator[](std::size_t i) const {
    if (is(form::one)) return one();
    if (is(form::few)) return *few()[i];
    if (is(form::deleted)) return i == 0 ? tombstone().linked() : tombstone();
    return *many()[i];
  }
  /// version::none if the list is empty.
  [[nodiscard]] const version& newest() const {
    if (is(form::one)) return tagged_ == nullptr ? version::none : one();
    if (is(form::few)) return *few()[few().size - 1U];
    return is(form::deleted) ? tombstone() : *many().back();
  }
  /// Starts to load the memory that the list points to into the cache.
  void prefetch() const { __builtin_prefetch(tagged_); }

  void push_back(version::owner v);
  /// The list must not be empty.
  void push_tombstone(page_heap& pages, revision mod, std::uint32_t sub);
  void pop_front();
  void pop_back();
  /// Puts a copy in the place of a version, and returns the original.
  [[nodiscard]] version::owner replace(page_heap& pages, std::size_t i, version::owner copy);
  void swap(version_list& other) noexcept { std::swap(tagged_, other.tagged_); }

 private:
  /// Stands in the two lowest bits of the pointer.
  enum class form : std::uint8_t { one, few, many, deleted };
  /// The slots follow it in memory.
  struct alignas(void*) ring {
    std::uint16_t head = 0;
    std::uint16_t size = 0;
    std::uint16_t capacity = 0;

    [[nodiscard]] const version*& operator[](std::size_t i) {
      const std::size_t slot = head + i;
      return reinterpret_cast<const version**>(this + 1)[slot < capacity ? slot : slot - capacity];
    }
  };
  using long_list = std::deque<const version*>;

  [[nodiscard]] bool is(form f) const { return static_cast<form>(reinterpret_cast<std::uintptr_t>(tagged_) & 3U) == f; }
  [[nodiscard]] const version& one() const { return *reinterpret_cast<const version*>(tagged_); }
  [[nodiscard]] const version& tombstone() const {
    return *reinterpret_cast<const version*>(tagged_ - static_cast<int>(form::deleted));
  }
  [[nodiscard]] ring& few() const { return *reinterpret_cast<ring*>(tagged_ - static_cast<int>(form::few)); }
  [[nodiscard]] long_list& many() const {
    return *reinterpret_cast<long_list*>(tagged_ - static_cast<int>(form::many));
  }
  /// Frees the ring or deque, but no version, and points to `next`.
  void become(form f, const void* next);
  void move_to_ring(std::size_t capacity);
  void move_to_deque();
  void shrink();

  std::byte* tagged_ = nullptr;
};

} // namespace quorumd::kv
