#pragma once

#include "daemon/client/client.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::client {

struct endpoint_list {
  std::vector<client_endpoint> endpoints;
  std::optional<std::string> wrong; ///< the first endpoint that cannot be read
};

/// Reads `HOST[:PORT]`, or several with commas between. It skips `http://` and `https://`: the caller decides about
/// TLS.
[[nodiscard]] endpoint_list parse_endpoint_list(std::string_view text);

} // namespace quorumd::client
