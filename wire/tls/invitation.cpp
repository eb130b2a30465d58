#include "wire/tls/invitation.hpp"

#include "consensus/types/hex.hpp"
#include "consensus/types/invariant.hpp"
#include "wire/tls/openssl.hpp"

#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>

namespace quorumd::tls {
namespace {

constexpr int tag_bytes = 16;

std::string derive(std::string_view from, std::string_view purpose) {
  std::string out(invitation_proof_bytes, '\0');
  const bool made = HMAC(EVP_sha256(), purpose.data(), static_cast<int>(purpose.size()), bytes_of(from), from.size(),
                         room_of(out), nullptr) != nullptr;
  QUORUMD_INVARIANT(made, "OpenSSL has HMAC");
  return out;
}

/// Encrypts `text` in place and makes the tag, or decrypts it and checks the tag.
bool apply_cipher(bool encrypts, std::string_view secret, std::string& text, std::string& tag) {
  const std::unique_ptr<EVP_CIPHER_CTX, freed<EVP_CIPHER_CTX_free>> c(EVP_CIPHER_CTX_new());
  const std::string key = derive(secret, "quorumd invitation key");
  constexpr std::array<unsigned char, 12> nonce{}; // each key encrypts once
  int n = 0;
  const bool good =
      EVP_CipherInit_ex(c.get(), EVP_aes_256_gcm(), nullptr, bytes_of(key), nonce.data(), encrypts ? 1 : 0) == 1 &&
      EVP_CipherUpdate(c.get(), room_of(text), &n, bytes_of(text), static_cast<int>(text.size())) == 1 &&
      (encrypts || EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_GCM_SET_TAG, tag_bytes, tag.data()) == 1) &&
      EVP_CipherFinal_ex(c.get(), room_of(text) + n, &n) == 1 &&
      (!encrypts || EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_GCM_GET_TAG, tag_bytes, tag.data()) == 1);
  ERR_clear_error();
  return good;
}

} // namespace

std::string new_invitation_secret() {
  std::string secret(invitation_secret_digits / 2, '\0');
  const int drawn = RAND_priv_bytes(room_of(secret), static_cast<int>(secret.size()));
  QUORUMD_INVARIANT(drawn == 1, "OpenSSL has random numbers");
  return hex_of_bytes(secret);
}

std::string invitation_proof(std::string_view secret) {
  return derive(secret, "quorumd invitation proof");
}

std::string invitation_id(std::string_view proof) {
  return derive(proof, "quorumd invitation id");
}

std::string seal(const invitation& i, std::string_view secret) {
  std::string text;
  for (const std::string* part : {&i.name, &i.authorities, &i.own.certificate, &i.own.key})
    text.append(*part).push_back('\0');
  std::string tag(tag_bytes, '\0');
  const bool sealed = apply_cipher(true, secret, text, tag);
  QUORUMD_INVARIANT(sealed, "OpenSSL has AES");
  return tag + text;
}

std::optional<invitation> unseal(std::string_view sealed, std::string_view secret) {
  if (sealed.size() <= tag_bytes || sealed.size() > invitation_bytes_max) return std::nullopt;
  std::string tag(sealed.substr(0, tag_bytes));
  std::string text(sealed.substr(tag_bytes));
  if (!apply_cipher(false, secret, text, tag)) return std::nullopt;
  invitation i;
  std::string_view rest = text;
  for (std::string* part : {&i.name, &i.authorities, &i.own.certificate, &i.own.key}) {
    const std::size_t end = rest.find('\0');
    if (end == std::string_view::npos) return std::nullopt;
    *part = rest.substr(0, end);
    rest.remove_prefix(end + 1);
  }
  return i;
}

} // namespace quorumd::tls
