#pragma once

#include <string>
#include <vector>

struct ssl_ctx_st;

namespace quorumd::tls {

/// Where a machine keeps the CAs that all its programs trust.
struct authority_places {
  std::vector<std::string> bundles; ///< the first one that can be read counts
  std::vector<std::string> folders; ///< all of them count
  bool reads_folders = false;       ///< their files count under any name, also if a bundle was found
};

/// The places of the usual distributions, as in Go. SSL_CERT_FILE replaces the bundles, and SSL_CERT_DIR the folders.
[[nodiscard]] authority_places system_places();

/// Trusts the CAs in these places. Skips places that are missing or damaged.
void trust(ssl_ctx_st* native, const authority_places& places);

} // namespace quorumd::tls
