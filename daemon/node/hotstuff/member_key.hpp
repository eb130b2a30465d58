#pragma once

#include "consensus/hotstuff/types.hpp"
#include "consensus/storage/file.hpp"
#include "coro/entropy.hpp"
#include "wire/tls/ed25519.hpp"

#include <array>
#include <cstddef>
#include <span>
#include <string>

namespace quorumd::node {

/// SHA-256 and Ed25519, with a member's private key. Any thread may use it.
/// All members must accept the same signatures: those that OpenSSL accepts. libsodium only makes the usual case faster.
class member_crypto final : public hotstuff::crypto {
 public:
  explicit member_crypto(const tls::ed25519_key& own);
  ~member_crypto() override;

  [[nodiscard]] hotstuff::digest hash(std::span<const std::byte> text) const override;
  [[nodiscard]] hotstuff::signature sign(std::span<const std::byte> text) const override;
  [[nodiscard]] bool verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                            const hotstuff::signature& s) const override;

 private:
  std::array<unsigned char, 64> secret_{}; ///< in libsodium's form
};

/// The key of a data directory. `not_found`: it has none.
[[nodiscard]] storage::result<tls::ed25519_key> read_member_key(storage::file_system& files,
                                                                const std::string& data_dir);
/// The same, but an empty directory draws its key. Nothing imports one, because a restored key would vote twice.
[[nodiscard]] storage::result<tls::ed25519_key> draw_member_key(storage::file_system& files, coro::entropy& entropy,
                                                                const std::string& data_dir);
/// The SHA-256 of a whole file.
[[nodiscard]] storage::result<hotstuff::digest> digest_of_file(storage::file_system& files, const std::string& path);

} // namespace quorumd::node
