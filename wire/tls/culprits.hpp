#pragma once

#include "wire/tls/context.hpp"
#include "wire/tls/openssl.hpp"

#include <boost/system/error_code.hpp>

#include <chrono>
#include <string>
#include <vector>

/// Finds the certificate of a chain that an error is about. Neither OpenSSL's results nor TLS' alerts name it.
namespace quorumd::tls {

/// Notes why this thread's verification fails, for take_handshake_error(). `culprit` is the chain's current
/// certificate, or a trusted CA above it.
void note_culprit(const context& own, X509_STORE_CTX* chain, X509* culprit);
/// Why the last call of OpenSSL on this thread failed. Clears its queue of errors.
[[nodiscard]] boost::system::error_code take_handshake_error(const context& own, const SSL* connection);

struct expiry {
  std::chrono::system_clock::time_point at;
  std::string name; ///< see context::expiring()
};
/// The first certificate to expire on the path from this end's own to a trusted CA. `shown` is the content of its file.
[[nodiscard]] expiry first_to_expire(const context_options& o, const std::vector<certificate_ptr>& shown);

} // namespace quorumd::tls
