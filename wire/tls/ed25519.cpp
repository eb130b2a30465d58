#include "wire/tls/ed25519.hpp"

#include "consensus/types/invariant.hpp"
#include "wire/tls/openssl.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>

namespace quorumd::tls {
namespace {

using digest_context = std::unique_ptr<EVP_MD_CTX, freed<EVP_MD_CTX_free>>;

const unsigned char* unsigned_bytes(std::span<const std::byte> b) {
  return reinterpret_cast<const unsigned char*>(b.data());
}

} // namespace

ed25519_key::ed25519_key(evp_pkey_st* key)
    : key_(key, EVP_PKEY_free) {
  QUORUMD_INVARIANT(key != nullptr, "OpenSSL has Ed25519");
}

ed25519_key ed25519_key::from_seed(const key_bytes& seed) {
  return ed25519_key(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, unsigned_bytes(seed), seed.size()));
}

ed25519_key ed25519_key::from_public(const key_bytes& key) {
  return ed25519_key(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, unsigned_bytes(key), key.size()));
}

ed25519_key::key_bytes ed25519_key::public_key() const {
  key_bytes out{};
  std::size_t size = out.size();
  EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(out.data()), &size);
  return out;
}

ed25519_key::key_bytes ed25519_key::seed() const {
  key_bytes out{};
  std::size_t size = out.size();
  const bool done = EVP_PKEY_get_raw_private_key(key_.get(), reinterpret_cast<unsigned char*>(out.data()), &size) == 1;
  QUORUMD_INVARIANT(done, "only a private key is asked for its seed");
  return out;
}

bool ed25519_key::verifies(std::span<const std::byte> text, const signature& s) const {
  const digest_context c(EVP_MD_CTX_new());
  const bool good = EVP_DigestVerifyInit(c.get(), nullptr, nullptr, nullptr, key_.get()) == 1 &&
                    EVP_DigestVerify(c.get(), unsigned_bytes(s), s.size(), unsigned_bytes(text), text.size()) == 1;
  if (!good) ERR_clear_error();
  return good;
}

} // namespace quorumd::tls
