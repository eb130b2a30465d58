#pragma once

#include "coro/net.hpp"

#include <string>
#include <vector>

namespace quorumd::coro {

/// The names in a verified certificate.
struct certificate {
  std::string common_name;
  std::vector<std::string> names; ///< DNS names and IP addresses of the subject alternative name
  std::string user;               ///< the user that its owner acts as; empty: none
  std::string key{};              ///< the public key, if it is one of Ed25519
};

/// Implemented by streams that speak TLS.
class secured {
 public:
  virtual ~secured() = default;
  /// The certificate of the other end. Null before the handshake, and if the other end has none.
  [[nodiscard]] virtual const certificate* peer_certificate() const = 0;
  /// Whether that certificate was revoked after the handshake. Cheap to ask often.
  [[nodiscard]] virtual bool revoked() const = 0;
  /// Whether the other end has no certificate although one is required. It may only fetch an invitation.
  [[nodiscard]] virtual bool lacks_certificate() const { return false; }
  /// Whether the other end's certificate must name the member that it claims to be. Settings may ask for less.
  [[nodiscard]] virtual bool must_name_member() const { return encrypted(); }
  /// Whether bytes are encrypted. A listener that takes both kinds of connection also has plain streams of this class.
  [[nodiscard]] virtual bool encrypted() const = 0;
};

/// Null for a stream that never speaks TLS.
[[nodiscard]] inline const secured* as_secured(const stream& s) {
  return dynamic_cast<const secured*>(&s);
}

} // namespace quorumd::coro
