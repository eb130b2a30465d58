#pragma once

#include "config/config.hpp"
#include "wire/tls/context.hpp"

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::daemon {

/// How a node uses TLS, as far as an invited member takes it over.
struct tls_terms {
  config::tls_use members = config::tls_use::off;
  config::tls_use clients = config::tls_use::off;
  config::tls_use client_certs = config::tls_use::off;
};

[[nodiscard]] inline bool uses_tls(const config::tls_settings& s) {
  return s.members != config::tls_use::off || s.clients != config::tls_use::off;
}

/// The files `tls-*` in the data directory of an invited member whose configuration has no certificate. They stand in
/// for the section `tls` at every start. docs/disk-format.md describes them.
class invited_files {
 public:
  explicit invited_files(std::filesystem::path data_dir)
      : folder_(std::move(data_dir)) {}

  /// Whether any of them exists.
  [[nodiscard]] bool exist() const;
  /// Whether the invitation was taken, and its terms were kept. Earlier versions kept none.
  [[nodiscard]] bool are_complete() const;
  /// Makes the terms durable. Returns why it failed; empty if it did not.
  [[nodiscard]] std::string keep(const tls_terms& terms) const;
  /// Fails if the terms are missing or damaged.
  [[nodiscard]] tls::loaded<tls_terms> terms() const;
  /// The `KEY=VALUE` settings that use the files on these terms.
  [[nodiscard]] std::vector<std::string> settings(const tls_terms& terms) const;
  /// The settings for those terms that the configuration leaves off.
  [[nodiscard]] static std::vector<std::string> modes(const tls_terms& terms, const config::tls_settings& configured);

 private:
  [[nodiscard]] bool has(const char* name) const;

  std::filesystem::path folder_;
};

} // namespace quorumd::daemon
