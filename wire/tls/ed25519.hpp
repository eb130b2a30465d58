#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <span>

struct evp_pkey_st;

namespace quorumd::tls {

/// An Ed25519 key (RFC 8032): a private one, or only the public half. Any thread may use it.
class ed25519_key {
 public:
  using key_bytes = std::array<std::byte, 32>;
  using signature = std::array<std::byte, 64>;

  [[nodiscard]] static ed25519_key from_seed(const key_bytes& seed);
  [[nodiscard]] static ed25519_key from_public(const key_bytes& key);

  [[nodiscard]] key_bytes public_key() const;
  [[nodiscard]] key_bytes seed() const;
  [[nodiscard]] bool verifies(std::span<const std::byte> text, const signature& s) const;
  [[nodiscard]] evp_pkey_st* native() const { return key_.get(); }

 private:
  explicit ed25519_key(evp_pkey_st* key);

  std::shared_ptr<evp_pkey_st> key_;
};

} // namespace quorumd::tls
