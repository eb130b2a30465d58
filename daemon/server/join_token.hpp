#pragma once

#include "config/config.hpp"
#include "daemon/server/invited_files.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace quorumd::daemon {

/// The token of `quorumd invite`: `qj1-TERMS-SECRET`. The terms say how the inviting node uses TLS.
struct join_token {
  tls_terms terms;
  bool has_more_rules = false; ///< the node has rules for certificates that a token cannot carry
  std::string secret;

  [[nodiscard]] static std::string terms_of(const config::tls_settings& s);
  [[nodiscard]] static std::string text_of(std::string_view terms, std::string_view secret);
  [[nodiscard]] static std::optional<join_token> parse(std::string_view text);
};

/// Fetches the invitation from cluster.join and writes the files that tls.ca, tls.key and tls.cert name. It does
/// nothing if tls.cert exists. Blocks for at most 20 s. Returns why it failed; empty if it did not.
[[nodiscard]] std::string accept_invitation(const join_token& token, const config::settings& s);

} // namespace quorumd::daemon
