#pragma once

#include "consensus/hotstuff/types.hpp"
#include "consensus/types/little_endian.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace quorumd::test {

/// Fast stand-ins for SHA-256 and Ed25519. The secret key is the public one, so a test's liar must sign only as itself.
class toy_crypto final : public hotstuff::crypto {
 public:
  explicit toy_crypto(const hotstuff::public_key& own)
      : own_(own) {}

  [[nodiscard]] hotstuff::digest hash(std::span<const std::byte> text) const override {
    return spread<32>(fold(0, text));
  }
  [[nodiscard]] hotstuff::signature sign(std::span<const std::byte> text) const override {
    return spread<64>(fold(fold(1, own_), text));
  }
  [[nodiscard]] bool verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                            const hotstuff::signature& s) const override {
    return s == toy_crypto(key).sign(text);
  }

  [[nodiscard]] static hotstuff::public_key key_of(std::uint64_t number) { return spread<32>(mix(number)); }

 private:
  static std::uint64_t mix(std::uint64_t x) {
    x = (x ^ (x >> 30U) ^ 0x9e3779b97f4a7c15U) * 0xbf58476d1ce4e5b9U;
    x = (x ^ (x >> 27U)) * 0x94d049bb133111ebU;
    return x ^ (x >> 31U);
  }
  static std::uint64_t fold(std::uint64_t sum, std::span<const std::byte> text) {
    sum = mix(sum + text.size());
    for (; text.size() >= 8; text = text.subspan(8)) sum = mix(sum + load_le<std::uint64_t>(text.data()));
    for (const std::byte b : text) sum = mix(sum + std::to_integer<std::uint64_t>(b));
    return sum;
  }
  template <std::size_t n>
  static std::array<std::byte, n> spread(std::uint64_t x) {
    std::array<std::byte, n> out{};
    for (std::size_t at = 0; at < n; at += 8) store_le(out.data() + at, x);
    return out;
  }

  hotstuff::public_key own_;
};

} // namespace quorumd::test
