#include "wire/tls/system_authorities.hpp"

#include "wire/tls/openssl.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>

namespace quorumd::tls {
namespace {

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool trust_file(SSL_CTX* native, const std::string& path) {
  return SSL_CTX_load_verify_file(native, path.c_str()) == 1;
}

void trust_each_file(SSL_CTX* native, const std::string& folder) {
  std::error_code failed;
  std::error_code ignored;
  for (std::filesystem::directory_iterator each(folder, failed), end; !failed && each != end; each.increment(failed))
    if (each->is_regular_file(ignored)) trust_file(native, each->path());
}

} // namespace

authority_places system_places() {
  authority_places p{.bundles = {X509_get_default_cert_file(),
                                 "/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Gentoo, Arch
                                 "/etc/pki/tls/certs/ca-bundle.crt",                  // Fedora, RHEL 6
                                 "/etc/ssl/ca-bundle.pem",                            // openSUSE
                                 "/etc/pki/tls/cacert.pem",                           // OpenELEC
                                 "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // CentOS, RHEL 7 and later
                                 "/etc/ssl/cert.pem"},                                // Alpine
                     .folders = {X509_get_default_cert_dir(), "/etc/ssl/certs", "/etc/pki/tls/certs"}};
  if (const std::string file = variable("SSL_CERT_FILE"); !file.empty()) p.bundles = {file};
  if (const std::string list = variable("SSL_CERT_DIR"); !list.empty()) {
    p.folders.clear();
    p.reads_folders = true;
    std::istringstream parts(list);
    for (std::string folder; std::getline(parts, folder, ':');) p.folders.push_back(folder);
  }
  return p;
}

void trust(ssl_ctx_st* native, const authority_places& places) {
  const bool has_bundle = std::ranges::any_of(places.bundles, [&](const auto& f) { return trust_file(native, f); });
  for (const std::string& folder : places.folders) {
    // Beside a bundle, a system's folder repeats it. OpenSSL then reads only the file with the hash that it looks for.
    if (has_bundle && !places.reads_folders)
      SSL_CTX_load_verify_dir(native, folder.c_str());
    else
      trust_each_file(native, folder);
  }
  ERR_clear_error();
}

} // namespace quorumd::tls
