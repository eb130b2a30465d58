#pragma once

#include "daemon/archive/failure.hpp"
#include "daemon/archive/stores/aws_settings.hpp"
#include "daemon/archive/stores/http_url.hpp"

namespace quorumd::archive {

/// The proxy for a server, by HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Nothing means a direct connection, which a server
/// on loopback always gets.
[[nodiscard]] result<std::optional<http_url>> choose_proxy(const coro::endpoint& server, const aws_settings& settings);

} // namespace quorumd::archive
