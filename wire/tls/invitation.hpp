#pragma once

#include "wire/tls/authority.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// An invitation brings a new member its certificate. The operator seals the certificate with a random secret, and
/// leaves it with a member. The new member has the secret in its token. It proves that to the member, and gets the
/// sealed bytes. They open only if they are the operator's. So neither end relies on the connection, and no member ever
/// has the CA's key or the new member's.
namespace quorumd::tls {

/// The first bytes of a connection that fetches an invitation. The proof follows. The member answers with
/// invitation_greeting and the sealed bytes, or with invitation_greeting alone, and closes the connection.
inline constexpr std::string_view invitation_greeting = "JOIN";
inline constexpr std::size_t invitation_proof_bytes = 32;
inline constexpr std::size_t invitation_bytes_max = std::size_t{32} * 1024;

struct invitation {
  std::string name;        ///< the new member's
  std::string authorities; ///< PEM
  identity own;
};

/// Hexadecimal digits.
[[nodiscard]] std::string new_invitation_secret();
inline constexpr std::size_t invitation_secret_digits = 40;
/// The new member shows this. The secret cannot be derived from it.
[[nodiscard]] std::string invitation_proof(std::string_view secret);
/// The member keeps the sealed bytes under this. The proof cannot be derived from it.
[[nodiscard]] std::string invitation_id(std::string_view proof);

/// Encrypts and authenticates with AES-256-GCM. A secret seals only one invitation.
[[nodiscard]] std::string seal(const invitation& i, std::string_view secret);
/// Nothing unless seal() made the bytes with this secret.
[[nodiscard]] std::optional<invitation> unseal(std::string_view sealed, std::string_view secret);

} // namespace quorumd::tls
