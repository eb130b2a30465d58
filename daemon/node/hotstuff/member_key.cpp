#include "daemon/node/hotstuff/member_key.hpp"

#include "consensus/storage/data_directory.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"
#include "wire/tls/sha256.hpp"

#include <sodium.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <vector>

namespace quorumd::node {
namespace {

std::string_view text_in(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

hotstuff::digest finished(tls::sha256& sum) {
  hotstuff::digest out{};
  std::memcpy(out.data(), sum.digest().data(), out.size());
  return out;
}

const unsigned char* for_sodium(std::span<const std::byte> bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

bool sodium_accepts(std::span<const std::byte> key, std::span<const std::byte> text, std::span<const std::byte> s) {
  return crypto_sign_ed25519_verify_detached(for_sodium(s), for_sodium(text), text.size(), for_sodium(key)) == 0;
}

/// Whether OpenSSL accepts all that this libsodium accepts. Version 1.0.18 checks the same equation, and also refuses
/// points of small order. Later sources tolerate a part of small order in R, and a build option tolerates a large S.
bool is_sodium_stricter() {
  const auto accepts = [](std::string_view signature) {
    constexpr std::string_view key = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
    return sodium_accepts(bytes_of_hex<hotstuff::bytes>(key).value(), {},
                          bytes_of_hex<hotstuff::bytes>(signature).value());
  };
  constexpr std::string_view mixed_r = "9599999999999999999999999999999999999999999999999999999999999999"
                                       "4ffbf43ac9ee88d2ea30ffd0e52e2d88f035f3cafeafde602c1d888d7a966b0a";
  constexpr std::string_view large_s = "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155"
                                       "4c8c7872aa064e049dbb3013fbf29380d25bf5f0595bbe24655141438e7a101b";
  return std::string_view(sodium_version_string()) == "1.0.18" && !accepts(mixed_r) && !accepts(large_s);
}

} // namespace

member_crypto::member_crypto(const tls::ed25519_key& own) {
  static_assert(sizeof secret_ == crypto_sign_ed25519_SECRETKEYBYTES);
  const bool is_ready = sodium_init() >= 0;
  QUORUMD_INVARIANT(is_ready, "libsodium starts");
  std::array<unsigned char, crypto_sign_ed25519_PUBLICKEYBYTES> public_half{};
  crypto_sign_ed25519_seed_keypair(public_half.data(), secret_.data(), for_sodium(own.seed()));
}

member_crypto::~member_crypto() {
  sodium_memzero(secret_.data(), secret_.size());
}

hotstuff::signature member_crypto::sign(std::span<const std::byte> text) const {
  hotstuff::signature out{};
  crypto_sign_ed25519_detached(reinterpret_cast<unsigned char*>(out.data()), nullptr, for_sodium(text), text.size(),
                               secret_.data());
  return out;
}

hotstuff::digest member_crypto::hash(std::span<const std::byte> text) const {
  tls::sha256 sum;
  sum.add(text_in(text));
  return finished(sum);
}

bool member_crypto::verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                           const hotstuff::signature& s) const {
  static const bool has_fast_path = is_sodium_stricter();
  return (has_fast_path && sodium_accepts(key, text, s)) || tls::ed25519_key::from_public(key).verifies(text, s);
}

storage::result<tls::ed25519_key> read_member_key(storage::file_system& files, const std::string& data_dir) {
  using storage::error_code;
  constexpr std::size_t file_bytes_max = 128;
  std::string path = storage::join(data_dir, storage::member_key_name);
  auto text = storage::read_small_file(files, path, file_bytes_max);
  if (const auto whose = storage::read_identity(files, data_dir);
      text && !whose && whose.error().code == error_code::not_found)
    return storage::error(
        error_code::foreign, data_dir,
        "the directory has the key of a member that has run, and not its data. The key could vote twice. "
        "Run 'quorumd charter key' with an empty directory, and approve a charter with the new key");
  if (!text && text.error().code == error_code::not_found)
    text = storage::read_small_file(files, path = storage::join(data_dir, storage::new_key_name), file_bytes_max);
  if (!text && text.error().code == error_code::not_found)
    return storage::error(error_code::not_found, data_dir,
                          "the data directory has no key. Run 'quorumd charter key' with an empty directory, and put "
                          "its output into the charter");
  if (!text) return text.error();
  tls::ed25519_key::key_bytes seed{};
  const auto read = bytes_of_hex<hotstuff::bytes>(text_in(*text).substr(0, 2 * seed.size()));
  if (!read || read->size() != seed.size())
    return storage::error(error_code::corrupt, path, "this is not the key of a member");
  std::ranges::copy(*read, seed.begin());
  return tls::ed25519_key::from_seed(seed);
}

storage::result<tls::ed25519_key> draw_member_key(storage::file_system& files, coro::entropy& entropy,
                                                  const std::string& data_dir) {
  if (storage::has_member_key(files, data_dir)) return read_member_key(files, data_dir);
  if (storage::read_identity(files, data_dir))
    return storage::error(storage::error_code::foreign, data_dir,
                          "a member has run in this directory. A key needs an empty one");
  tls::ed25519_key::key_bytes seed{};
  for (std::size_t at = 0; at < seed.size(); at += sizeof(std::uint64_t)) store_le(seed.data() + at, entropy.next());
  if (auto written = storage::write_new_key(files, data_dir, hex_of_bytes(seed) + "\n"); !written)
    return written.error();
  return tls::ed25519_key::from_seed(seed);
}

storage::result<hotstuff::digest> digest_of_file(storage::file_system& files, const std::string& path) {
  const auto file = files.open(path, storage::file_system::mode::read);
  if (!file) return file.error();
  tls::sha256 sum;
  std::vector<std::byte> piece(std::size_t{1} << 20);
  for (std::uint64_t at = 0;; at += piece.size()) {
    const auto got = (*file)->read(at, piece);
    if (!got) return got.error();
    sum.add(text_in(std::span(piece).first(*got)));
    if (*got < piece.size()) return finished(sum);
  }
}

} // namespace quorumd::node
