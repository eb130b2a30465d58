#pragma once

#include "daemon/cli/framework/args.hpp"
#include "daemon/cli/framework/command_error.hpp"
#include "wire/tls/context.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace quorumd::cli {

/// The environment variables for TLS. Null if a variable is not set.
struct tls_variables {
  const char* cacert = nullptr;               ///< QUORUMD_CACERT
  const char* cert = nullptr;                 ///< QUORUMD_CERT
  const char* key = nullptr;                  ///< QUORUMD_KEY
  const char* insecure_skip_verify = nullptr; ///< QUORUMD_INSECURE_SKIP_VERIFY
};

/// How a command dials the endpoints in the list: null without TLS. `https://` asks for TLS, `http://` for none, and
/// without either the options decide: any of them asks for TLS. Options come before the environment.
[[nodiscard]] result<std::shared_ptr<const tls::live_context>> find_tls(const invocation& in,
                                                                        const tls_variables& variables,
                                                                        std::string_view endpoints,
                                                                        const char* protocol = tls::native_protocol);

} // namespace quorumd::cli
