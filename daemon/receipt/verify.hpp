#pragma once

#include "daemon/ledger/charter.hpp"

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::receipt {

/// No member writes a quarter of this, so a receipt may also be indented.
inline constexpr std::size_t document_bytes_max = std::size_t{32} * 1024 * 1024;

struct signer {
  std::string name;
  std::uint32_t weight = 0;
  std::uint64_t unix_ms = 0; ///< its own word. One of the signers is correct
};

/// The content of a valid receipt.
struct proof {
  ledger::charter charter; ///< its members have signed
  hotstuff::digest charter_hash{};
  std::vector<signer> signers;
  std::uint64_t total_weight = 0; ///< in the first row in which they hold more than a third
  std::string statement;          ///< canonical JSON
  // From the statement:
  std::uint64_t epoch = 0;
  std::uint64_t revision = 0;
  std::string origin;
  std::string nonce;
};

struct flaw {
  enum class kind : std::uint8_t { malformed, version, other_charter, signature, repeated_signer, weight };
  kind what;
  std::string text;
};

/// Checks a receipt from anybody. `trusted` is the hash of one of its charters. Without it, the receipt is only checked
/// against its own charters, which proves nothing.
[[nodiscard]] std::expected<proof, flaw> verify(const hotstuff::verifier& tools, std::string_view document,
                                                const std::optional<hotstuff::digest>& trusted);

/// SHA-256 and Ed25519 by OpenSSL.
[[nodiscard]] const hotstuff::verifier& standard_verifier();
/// Nothing unless the text is a whole hash in hexadecimal.
[[nodiscard]] std::optional<hotstuff::digest> parse_hash(std::string_view text);

} // namespace quorumd::receipt
