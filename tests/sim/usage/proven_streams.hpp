#pragma once

#include "coro/net.hpp"

#include <memory>
#include <string>

namespace quorumd::sim {

/// The first bytes of a connection, in the place of a TLS handshake with these names. Empty names are absent.
[[nodiscard]] std::string handshake_with(const std::string& server_name, const std::string& certificate);

/// Its streams read that handshake, and then report the names as if TLS had proved them.
[[nodiscard]] std::unique_ptr<coro::acceptor> with_handshakes(std::unique_ptr<coro::acceptor> plain,
                                                              bool asks_certificates);

} // namespace quorumd::sim
