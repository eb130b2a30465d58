#pragma once

#include "wire/tls/context.hpp"
#include "wire/tls/openssl.hpp"

/// The rules for the other end's chain of certificates. They follow Go's crypto/x509, and so etcd, where OpenSSL's own
/// differ.
namespace quorumd::tls {

/// Lets the handshakes of `native` apply the rules. Its application data must be its `context`.
void apply_chain_rules(SSL_CTX* native, int verify_mode);

/// Whether a list of `now` revokes the other end's certificate or a CA above it. The other end must have shown one.
[[nodiscard]] bool is_chain_revoked(const context& now, const SSL* connection);

/// Whether `judge` allows the names and usages of the certificate that `other` shows. Its issuer is not checked. A
/// member's must name the member or its host, unless `host` is empty.
[[nodiscard]] bool allows_certificate_of(const context& judge, const context& other, std::string_view name,
                                         std::string_view host);

/// The certificate of this connection's server must cover the host. The text must outlive the connection.
void expect_host(SSL* connection, const std::string* host);

} // namespace quorumd::tls
