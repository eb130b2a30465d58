#pragma once

#include <string>

struct ssl_ctx_st;
struct ssl_st;

/// Reads the server name (SNI) from each ClientHello. When TLS 1.2 resumes a session, SSL_get_servername() returns the
/// name of the earlier handshake, or none.
namespace quorumd::tls {

void read_server_names(ssl_ctx_st* context);
/// The handshake writes the name to `into`, which must exist until then.
void keep_server_name(ssl_st* connection, std::string* into);

} // namespace quorumd::tls
