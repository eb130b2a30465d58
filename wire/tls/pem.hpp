#pragma once

#include "wire/tls/openssl.hpp"

#include <chrono>
#include <string>
#include <vector>

/// Files of certificates and keys. An error is one sentence that names the file.
namespace quorumd::tls {

/// All of the file, at most 4 MiB; the error is empty if it was read.
[[nodiscard]] std::string read_file(const std::string& path, std::string& into);
/// Replaces the file in one step, so that a daemon never reads half of it. A file that root writes belongs to the owner
/// of its directory.
[[nodiscard]] std::string write_file(const std::string& path, std::string_view text, bool secret);
/// Every certificate in the file, at least one.
[[nodiscard]] std::string read_certificates(const std::string& path, std::vector<certificate_ptr>& into);
[[nodiscard]] std::string read_key(const std::string& path, key_ptr& into);
/// Takes it from a public key, a certificate or a private key.
[[nodiscard]] std::string read_public_key(const std::string& path, key_ptr& into);
/// Every revocation list in the file, PEM or DER, at least one.
[[nodiscard]] std::string read_revocation_lists(const std::string& path, std::vector<crl_ptr>& into);

[[nodiscard]] std::chrono::system_clock::time_point time_of(const ASN1_TIME* t);
[[nodiscard]] std::string name_text(const X509_NAME* name);

} // namespace quorumd::tls
