#include "wire/tls/sha256.hpp"

#include <openssl/evp.h>

namespace quorumd::tls {

namespace {

/// OpenSSL would look the algorithm up again for each digest.
const EVP_MD* algorithm() {
  static const std::unique_ptr<EVP_MD, void (*)(EVP_MD*)> fetched(EVP_MD_fetch(nullptr, "SHA256", nullptr),
                                                                  EVP_MD_free);
  return fetched.get();
}

} // namespace

sha256::sha256()
    : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  EVP_DigestInit_ex(context_.get(), algorithm(), nullptr);
}

void sha256::add(std::string_view bytes) {
  EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
}

std::string sha256::digest() {
  std::string out(digest_bytes, '\0');
  EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(out.data()), nullptr);
  return out;
}

} // namespace quorumd::tls
