#include "wire/tls/signature.hpp"

#include "consensus/types/invariant.hpp"
#include "wire/tls/openssl.hpp"
#include "wire/tls/pem.hpp"

#include <openssl/core_names.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <format>
#include <fstream>

namespace quorumd::tls {

struct signature_method {
  std::string_view name;
  int key_type;
  const char* digest;
  int bits; ///< RSA: at least. EC: exactly
  const char* key_name;
};

namespace {

constexpr const char* rsa_key = "an RSA key of at least 2048 bits";
constexpr const char* shared_secret = "a secret of 1 to 65,536 bytes that is no public key or certificate";
constexpr std::array<signature_method, 13> signature_methods{{
    {"RS256", EVP_PKEY_RSA, "SHA256", 2048, rsa_key},
    {"RS384", EVP_PKEY_RSA, "SHA384", 2048, rsa_key},
    {"RS512", EVP_PKEY_RSA, "SHA512", 2048, rsa_key},
    {"PS256", EVP_PKEY_RSA, "SHA256", 2048, rsa_key},
    {"PS384", EVP_PKEY_RSA, "SHA384", 2048, rsa_key},
    {"PS512", EVP_PKEY_RSA, "SHA512", 2048, rsa_key},
    {"ES256", EVP_PKEY_EC, "SHA256", 256, "a P-256 key"},
    {"ES384", EVP_PKEY_EC, "SHA384", 384, "a P-384 key"},
    {"ES512", EVP_PKEY_EC, "SHA512", 521, "a P-521 key"},
    {"EdDSA", EVP_PKEY_ED25519, nullptr, 0, "an Ed25519 key"},
    {"HS256", EVP_PKEY_HMAC, "SHA256", 0, shared_secret},
    {"HS384", EVP_PKEY_HMAC, "SHA384", 0, shared_secret},
    {"HS512", EVP_PKEY_HMAC, "SHA512", 0, shared_secret},
}};

using digest_ptr = std::unique_ptr<EVP_MD_CTX, freed<EVP_MD_CTX_free>>;
using ecdsa_ptr = std::unique_ptr<ECDSA_SIG, freed<ECDSA_SIG_free>>;

/// `init` is OpenSSL's function that begins to sign, or to verify. Null if it fails.
digest_ptr begin_digest(decltype(EVP_DigestSignInit_ex) init, const signature_method& m, EVP_PKEY* key) {
  digest_ptr d(EVP_MD_CTX_new());
  EVP_PKEY_CTX* how = nullptr;
  if (init(d.get(), &how, m.digest, nullptr, nullptr, key, nullptr) != 1) return nullptr;
  if (!m.name.starts_with("PS")) return d;
  // Some of Go's libraries sign with a longer salt than the RFC's.
  const int salt = init == EVP_DigestSignInit_ex ? RSA_PSS_SALTLEN_DIGEST : RSA_PSS_SALTLEN_AUTO;
  const bool set =
      EVP_PKEY_CTX_set_rsa_padding(how, RSA_PKCS1_PSS_PADDING) == 1 && EVP_PKEY_CTX_set_rsa_pss_saltlen(how, salt) == 1;
  return set ? std::move(d) : nullptr;
}

// A JWT has ECDSA's two numbers side by side, each with the size of the curve. OpenSSL has them in DER.

std::string ecdsa_from_der(std::string_view der, int bits) {
  const int half = (bits + 7) / 8;
  const unsigned char* from = bytes_of(der);
  const ecdsa_ptr s(d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(der.size())));
  std::string out(2 * static_cast<std::size_t>(half), '\0');
  BN_bn2binpad(ECDSA_SIG_get0_r(s.get()), room_of(out), half);
  BN_bn2binpad(ECDSA_SIG_get0_s(s.get()), room_of(out) + half, half);
  return out;
}

std::string ecdsa_to_der(std::string_view both, int bits) {
  const int half = (bits + 7) / 8;
  if (both.size() != 2 * static_cast<std::size_t>(half)) return {};
  const ecdsa_ptr s(ECDSA_SIG_new());
  ECDSA_SIG_set0(s.get(), BN_bin2bn(bytes_of(both), half, nullptr), BN_bin2bn(bytes_of(both) + half, half, nullptr));
  std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(s.get(), nullptr)), '\0');
  unsigned char* into = room_of(der);
  i2d_ECDSA_SIG(s.get(), &into);
  return der;
}

/// The secret is the whole file, as in etcd. Everybody could sign with a public key as the secret. Null: it is unfit.
key_ptr secret_in(std::ifstream file) {
  std::string secret(65'537, '\0');
  secret.resize(static_cast<std::size_t>(file.read(secret.data(), std::ssize(secret)).gcount()));
  const bool is_public = secret.contains("PUBLIC KEY-") || secret.contains("CERTIFICATE-");
  if (secret.empty() || !file.eof() || is_public) return nullptr;
  return key_ptr(EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, bytes_of(secret), secret.size()));
}

bool fits_method(const signature_method& m, const EVP_PKEY* key) {
  const int bits = EVP_PKEY_get_bits(key);
  return EVP_PKEY_get_base_id(key) == m.key_type && (m.key_type == EVP_PKEY_EC ? bits == m.bits : bits >= m.bits);
}

using key_context_ptr = std::unique_ptr<EVP_PKEY_CTX, freed<EVP_PKEY_CTX_free>>;
using key_parts_ptr = std::unique_ptr<OSSL_PARAM_BLD, freed<OSSL_PARAM_BLD_free>>;

/// Null if the parts are no valid public key. For example, everybody could sign for RSA with the exponent 1.
key_ptr public_key_from(const char* type, OSSL_PARAM_BLD* parts) {
  const std::unique_ptr<OSSL_PARAM, freed<OSSL_PARAM_free>> list(OSSL_PARAM_BLD_to_param(parts));
  const key_context_ptr maker(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* made = nullptr;
  if (!list || !maker || EVP_PKEY_fromdata_init(maker.get()) != 1 ||
      EVP_PKEY_fromdata(maker.get(), &made, EVP_PKEY_PUBLIC_KEY, list.get()) != 1)
    return nullptr;
  key_ptr key(made);
  const key_context_ptr checker(EVP_PKEY_CTX_new_from_pkey(nullptr, made, nullptr));
  return checker && EVP_PKEY_public_check(checker.get()) == 1 ? std::move(key) : nullptr;
}

key_ptr rsa_key_from(const public_numbers& n) {
  constexpr std::size_t modulus_bytes_max = 1025; // 8,192 bits, and the zero that some issuers put before them
  constexpr std::size_t exponent_bytes_max = 8;
  if (n.modulus.size() > modulus_bytes_max || n.exponent.size() > exponent_bytes_max) return nullptr;
  const auto number = [](std::string_view bytes) {
    return std::unique_ptr<BIGNUM, freed<BN_free>>(BN_bin2bn(bytes_of(bytes), static_cast<int>(bytes.size()), nullptr));
  };
  const auto modulus = number(n.modulus);
  const auto exponent = number(n.exponent);
  const key_parts_ptr parts(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return public_key_from("RSA", parts.get());
}

key_ptr curve_key_from(const public_numbers& n, int bits) {
  const auto size = static_cast<std::size_t>((bits + 7) / 8);
  if (n.x.size() > size || n.y.size() > size) return nullptr;
  // Some libraries leave out leading zeros, against the RFC. The 4 marks an uncompressed point.
  const std::string point =
      std::format("\x04{}{}{}{}", std::string(size - n.x.size(), '\0'), n.x, std::string(size - n.y.size(), '\0'), n.y);
  const std::string curve = std::format("P-{}", bits);
  const key_parts_ptr parts(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(parts.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), curve.size());
  OSSL_PARAM_BLD_push_octet_string(parts.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return public_key_from("EC", parts.get());
}

} // namespace

loaded<signature_key> signature_key::load(std::string_view method, const std::string& path, bool signs) {
  const auto* const m = std::ranges::find(signature_methods, method, &signature_method::name);
  if (m == signature_methods.end()) return refusal(std::format("{}: {} is not a signature method", path, method));
  key_ptr key;
  bool fits = false;
  if (m->key_type == EVP_PKEY_HMAC) {
    std::ifstream file(path, std::ios::binary);
    if (!file) return refusal(std::format("{}: cannot be read: {}", path, std::strerror(errno)));
    key = secret_in(std::move(file));
    fits = key != nullptr;
  } else {
    if (std::string wrong = signs ? read_key(path, key) : read_public_key(path, key); !wrong.empty())
      return refusal(std::move(wrong));
    fits = fits_method(*m, key.get());
  }
  if (!fits) return refusal(std::format("{}: {} needs {}", path, method, m->key_name));
  signature_key made;
  made.method_ = m;
  made.key_ = std::move(key);
  return made;
}

loaded<signature_key> signature_key::from_numbers(std::string_view method, const public_numbers& n) {
  const auto* const m = std::ranges::find(signature_methods, method, &signature_method::name);
  if (m == signature_methods.end() || m->key_type == EVP_PKEY_HMAC)
    return refusal("its method is none of RS256, PS256, ES256, the same with 384 or 512, and EdDSA");
  key_ptr key;
  if (m->key_type == EVP_PKEY_RSA)
    key = rsa_key_from(n);
  else if (m->key_type == EVP_PKEY_EC)
    key = curve_key_from(n, m->bits);
  else
    key.reset(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, bytes_of(n.x), n.x.size()));
  ERR_clear_error();
  if (!key) return refusal(std::format("its numbers are not a valid key for {}", method));
  if (!fits_method(*m, key.get())) return refusal(std::format("{} needs {}", method, m->key_name));
  signature_key made;
  made.method_ = m;
  made.key_ = std::move(key);
  return made;
}

std::string signature_key::sign(std::string_view text) const {
  const digest_ptr d = begin_digest(EVP_DigestSignInit_ex, *method_, key_.get());
  std::string out(static_cast<std::size_t>(std::max(EVP_PKEY_get_size(key_.get()), EVP_MAX_MD_SIZE)), '\0');
  std::size_t size = out.size();
  const bool made = d && EVP_DigestSign(d.get(), room_of(out), &size, bytes_of(text), text.size()) == 1;
  QUORUMD_INVARIANT(made, "a private key that fits its method signs");
  out.resize(size);
  return method_->key_type == EVP_PKEY_EC ? ecdsa_from_der(out, method_->bits) : out;
}

bool signature_key::verifies(std::string_view text, std::string_view signature) const {
  if (method_->key_type == EVP_PKEY_HMAC) {
    const std::string right = sign(text);
    return right.size() == signature.size() && CRYPTO_memcmp(right.data(), signature.data(), right.size()) == 0;
  }
  const std::string own =
      method_->key_type == EVP_PKEY_EC ? ecdsa_to_der(signature, method_->bits) : std::string(signature);
  const digest_ptr d = begin_digest(EVP_DigestVerifyInit_ex, *method_, key_.get());
  const bool good = d && EVP_DigestVerify(d.get(), bytes_of(own), own.size(), bytes_of(text), text.size()) == 1;
  ERR_clear_error(); // a TLS stream of this thread would take the error for its own
  return good;
}

} // namespace quorumd::tls
