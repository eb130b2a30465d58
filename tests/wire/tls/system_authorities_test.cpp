#include "tests/wire/tls/files.hpp"
#include "wire/tls/openssl.hpp"
#include "wire/tls/system_authorities.hpp"

#include <doctest/doctest.h>

namespace quorumd::tls::test {
namespace {

int authorities_in(const authority_places& places) {
  const std::unique_ptr<SSL_CTX, freed<SSL_CTX_free>> native(SSL_CTX_new(TLS_client_method()));
  trust(native.get(), places);
  return sk_X509_OBJECT_num(X509_STORE_get0_objects(SSL_CTX_get_cert_store(native.get())));
}

} // namespace

TEST_CASE("the system's CAs are those of the first bundle that exists, or those in its folders") {
  const ca_folder one("one");
  const ca_folder two("two");
  two.write("notes.txt", "no certificate");
  const std::string missing = one.file("missing");
  CHECK(authorities_in({.bundles = {missing}, .folders = {missing}}) == 0);
  CHECK(authorities_in({.bundles = {missing, one.file("ca.crt"), two.file("ca.crt")}, .folders = {}}) == 1);
  CHECK(authorities_in({.bundles = {missing}, .folders = {one.file(""), missing, two.file("")}}) == 2);
  CHECK(authorities_in({.bundles = {one.file("ca.crt")}, .folders = {two.file("")}, .reads_folders = true}) == 2);
}

} // namespace quorumd::tls::test
