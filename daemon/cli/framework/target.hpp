#pragma once

#include "daemon/cli/framework/args.hpp"
#include "daemon/cli/framework/command_error.hpp"
#include "daemon/client/client.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

inline constexpr const char* default_socket = "/run/quorumd/admin.sock";
inline constexpr const char* default_endpoint = "127.0.0.1:2379";
inline constexpr const char* endpoint_variable = "QUORUMD_ENDPOINT";
inline constexpr const char* endpoints_variable = "QUORUMD_ENDPOINTS"; ///< the same, for people who write the plural

/// The values of the environment variables; null if not set.
struct endpoint_variables {
  const char* one = nullptr;
  const char* many = nullptr;
};

/// Parses `HOST[:PORT]`, or several with commas between. Ignores spaces around them and a leading `http://` or
/// `https://`. The error begins with `source` and names the wrong part.
[[nodiscard]] result<std::vector<client::client_endpoint>> parse_endpoints(std::string_view list,
                                                                           std::string_view source);

/// The endpoints for a command: --endpoint or --socket, otherwise the environment variable, otherwise the default
/// socket if it exists, otherwise the default endpoint.
[[nodiscard]] result<std::vector<client::client_endpoint>>
find_endpoints(const invocation& in, const endpoint_variables& variables, bool socket_exists);

/// The list of endpoints that find_endpoints() reads, as it is written; empty for a socket and the default.
[[nodiscard]] std::string endpoint_list(const invocation& in, const endpoint_variables& variables);

} // namespace quorumd::cli
