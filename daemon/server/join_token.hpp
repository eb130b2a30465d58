#pragma once

#include "config/config.hpp"
#include "coro/net.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::daemon {

/// The token of `quorumd invite`: `qj1-TERMS-SECRET`. The terms say how the inviting node uses TLS.
struct join_token {
  config::tls_use members = config::tls_use::off;
  config::tls_use clients = config::tls_use::off;
  config::tls_use client_certs = config::tls_use::off;
  bool has_more_rules = false; ///< the node has rules for certificates that a token cannot carry
  std::string secret;

  [[nodiscard]] static std::string terms_of(const config::tls_settings& s);
  [[nodiscard]] static std::string text_of(std::string_view terms, std::string_view secret);
  [[nodiscard]] static std::optional<join_token> parse(std::string_view text);
  /// The `KEY=VALUE` settings of a new member whose configuration has no TLS.
  [[nodiscard]] std::vector<std::string> settings(const std::filesystem::path& data_dir) const;
};

/// Fetches the invitation from cluster.join and writes the files that tls.ca, tls.key and tls.cert name. It does
/// nothing if tls.cert exists. Blocks for at most 20 s. Returns why it failed; empty if it did not.
[[nodiscard]] std::string accept_invitation(const join_token& token, const config::settings& s);

} // namespace quorumd::daemon
