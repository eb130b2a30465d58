#pragma once

#include "consensus/types/chunk.hpp"
#include "daemon/kv/version.hpp"

#include <concepts>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <utility>

namespace quorumd::kv {

/// A view of a value. If the store holds the value packed, the view decodes it only when somebody needs the bytes. So
/// sizes cost nothing, and a reply takes no memory for its values before it is encoded.
///
/// It is valid as long as the text or version that it shows. A string_view of it also ends with the view itself.
class value_view {
 public:
  value_view() = default;

  template <std::convertible_to<std::string_view> Text>
  value_view(const Text& whole) {
    const std::string_view text = whole;
    source_ = text.data();
    size_ = text.size();
  }
  explicit value_view(const version& v)
      : value_view(v.base().stored()) {
    if (v.delta().empty()) return;
    source_ = &v;
    size_ = v.size();
    is_packed_ = true;
  }
  /// Keeps the bytes alive.
  explicit value_view(chunk_ref whole)
      : source_(whole.data())
      , size_(whole.size())
      , decoded_(std::move(whole)) {}

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  /// Writes size() bytes. It is the cheapest way to read a packed value once.
  void copy_to(char* into) const {
    if (is_packed_)
      static_cast<const version*>(source_)->copy_value_to({into, size_});
    else if (size_ != 0)
      std::memcpy(into, source_, size_);
  }
  [[nodiscard]] std::string_view text() const {
    if (is_packed_) decode();
    return {static_cast<const char*>(source_), size_};
  }
  operator std::string_view() const { return text(); }

  template <std::convertible_to<std::string_view> Text>
  friend bool operator==(const value_view& a, const Text& b) {
    return a.text() == std::string_view(b);
  }

 private:
  void decode() const;

  mutable const void* source_ = nullptr; ///< the bytes, or the version if it is packed
  std::size_t size_ : 63 = 0;
  mutable bool is_packed_ : 1 = false;
  mutable chunk_ref decoded_;
};

} // namespace quorumd::kv
