#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>

/// OpenSSL's objects as C++ owns them. Only for sources of this folder.
namespace quorumd::tls {

template <auto Free>
struct freed {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
inline void free_names(GENERAL_NAMES* names) {
  GENERAL_NAMES_free(names);
}

inline const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
inline unsigned char* room_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

using bio_ptr = std::unique_ptr<BIO, freed<BIO_free_all>>;
using certificate_ptr = std::unique_ptr<X509, freed<X509_free>>;
using crl_ptr = std::unique_ptr<X509_CRL, freed<X509_CRL_free>>;
using key_ptr = std::unique_ptr<EVP_PKEY, freed<EVP_PKEY_free>>;
using names_ptr = std::unique_ptr<GENERAL_NAMES, freed<free_names>>;

} // namespace quorumd::tls
