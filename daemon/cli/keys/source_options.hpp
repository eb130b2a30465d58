#pragma once

#include "coro/loop.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/replication/mirror/mirror.hpp"

#include <string>

/// The options with which mirrors and standbys reach their source.
namespace quorumd::cli {

/// The source gets none of the target's options, variables or default context, so no password goes astray. Its own may
/// be in `password_variable`. `protocol` is for ALPN.
[[nodiscard]] result<way_to_cluster> way_to_source(const invocation& in, const char* password_variable,
                                                   const char* protocol = "h2");

/// The network must use the way's TLS.
[[nodiscard]] mirror::side side_of(const invocation& in, const way_to_cluster& way, coro::loop& loop,
                                   coro::network& network, std::string prefix = {});

} // namespace quorumd::cli
