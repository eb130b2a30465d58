#pragma once

#include "coro/certificate.hpp"

#include <string_view>

/// Compares names and addresses with those of a certificate, by the rules of Go's crypto/x509. The common name is never
/// a host's name.
namespace quorumd::wire {

/// Whether the text is an IP address, with or without brackets.
[[nodiscard]] bool is_ip_address(std::string_view text);

/// Whether the certificate has this very name. Capitals do not matter, nor how an address is written. A wildcard stands
/// only for itself.
[[nodiscard]] bool has_name(const coro::certificate& c, std::string_view name);

/// As has_name(), but the host may end with a dot, and `*.example` stands for each name with one label before
/// `.example`.
[[nodiscard]] bool covers_host(const coro::certificate& c, std::string_view host);

} // namespace quorumd::wire
