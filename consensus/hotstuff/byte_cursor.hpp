#pragma once

#include "consensus/hotstuff/types.hpp"
#include "consensus/types/little_endian.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

/// Hashes and signatures need exactly one encoding of each value: little-endian fields without gaps.
namespace quorumd::hotstuff {

class byte_writer {
 public:
  template <class... Fields>
  byte_writer& put(const Fields&... all) {
    (one(all), ...);
    return *this;
  }
  /// The bytes alone, without their length.
  void raw(std::span<const std::byte> b) {
    reserve(b.size());
    out_.insert(out_.end(), b.begin(), b.end());
  }
  void count(std::size_t n) { one(static_cast<std::uint32_t>(n)); }
  /// Prepares for `n` more bytes. The spare capacity keeps the small fields after a large one from moving it again.
  void reserve(std::size_t n) {
    constexpr std::size_t spare_bytes = 512;
    if (n > out_.capacity() - out_.size()) out_.reserve(2 * out_.size() + n + spare_bytes);
  }

  [[nodiscard]] std::span<const std::byte> view() const { return out_; }
  [[nodiscard]] bytes take() { return std::move(out_); }

 private:
  template <std::unsigned_integral T>
  void one(T value) {
    reserve(sizeof value);
    append_le(out_, value);
  }
  void one(bool value) { out_.push_back(value ? std::byte{1} : std::byte{0}); }
  template <class Tag>
  void one(strong_u64<Tag> value) {
    one(value.value());
  }
  template <std::size_t n>
  void one(const std::array<std::byte, n>& a) {
    raw(a);
  }
  void one(const round& r) { put(r.view, r.step); }
  void one(std::span<const std::byte> b) {
    count(b.size());
    raw(b);
  }
  void one(std::string_view text) { one(std::as_bytes(std::span(text))); }

  bytes out_;
};

/// Reads bytes from anybody. After the first error, every field is zero or empty, and good() is false.
class byte_reader {
 public:
  explicit byte_reader(std::span<const std::byte> from)
      : rest_(from) {}

  template <class... Fields>
  byte_reader& get(Fields&... all) {
    (one(all), ...);
    return *this;
  }
  template <class T>
  [[nodiscard]] T next() {
    T value{};
    one(value);
    return value;
  }
  [[nodiscard]] std::span<const std::byte> raw(std::size_t n) {
    require(n <= rest_.size());
    if (!good_) return {};
    return std::exchange(rest_, rest_.subspan(n)).first(n);
  }
  /// The length of a list. It is at most `most`, and the remaining bytes have room for items of `item_bytes` each.
  [[nodiscard]] std::size_t count(std::size_t most, std::size_t item_bytes = 1) {
    const std::size_t n = next<std::uint32_t>();
    require(n <= most && n * item_bytes <= rest_.size());
    return good_ ? n : 0;
  }
  [[nodiscard]] std::span<const std::byte> blob(std::size_t most) { return raw(count(most)); }
  [[nodiscard]] std::string text(std::size_t most) {
    const auto b = blob(most);
    return {reinterpret_cast<const char*>(b.data()), b.size()};
  }

  void require(bool condition) { good_ = good_ && condition; }
  [[nodiscard]] bool good() const { return good_; }
  /// Whether everything was read without an error.
  [[nodiscard]] bool whole() const { return good_ && rest_.empty(); }

 private:
  template <std::unsigned_integral T>
  void one(T& value) {
    const auto b = raw(sizeof value);
    value = good_ ? load_le<T>(b.data()) : 0;
  }
  void one(bool& value) {
    const auto b = next<std::uint8_t>();
    require(b <= 1);
    value = b == 1;
  }
  template <class Tag>
  void one(strong_u64<Tag>& value) {
    value = strong_u64<Tag>(next<std::uint64_t>());
  }
  template <std::size_t n>
  void one(std::array<std::byte, n>& a) {
    a = {};
    std::ranges::copy(raw(n), a.begin());
  }
  void one(round& r) {
    get(r.view, r.step);
    require(r.view.value() <= number_max && r.step <= number_max);
  }

  std::span<const std::byte> rest_;
  bool good_ = true;
};

} // namespace quorumd::hotstuff
