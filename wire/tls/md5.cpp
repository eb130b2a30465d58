#include "wire/tls/md5.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>

namespace quorumd::tls {

std::string md5(std::string_view bytes) {
  std::string out(16, '\0');
  auto* const into = reinterpret_cast<unsigned char*>(out.data());
  if (EVP_Digest(bytes.data(), bytes.size(), into, nullptr, EVP_md5(), nullptr) == 1) return out;
  ERR_clear_error(); // the thread's next TLS call would take the error for its own
  return {};
}

} // namespace quorumd::tls
