#pragma once

#include "daemon/ledger/lineage.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::receipt {

inline constexpr int format_version = 1;

/// The hashes that all signatures of one receipt cover.
struct subject {
  hotstuff::digest first_charter{};
  hotstuff::digest charter{};
  hotstuff::digest statement{};

  [[nodiscard]] static subject of(const hotstuff::verifier& tools, const ledger::charter& c,
                                  std::string_view statement);
  /// The text that a member signs at that time.
  [[nodiscard]] hotstuff::bytes text_at(std::uint64_t unix_ms) const;
};

/// One member's signature of a subject.
struct share {
  std::uint64_t unix_ms = 0; ///< by its own clock
  hotstuff::signature value{};
};

struct seat_share {
  std::size_t seat = 0;
  share given;
};

/// The content of a receipt's file.
[[nodiscard]] std::string document_of(std::span<const ledger::ancestor> former, const ledger::charter& now,
                                      std::string_view statement, std::span<const seat_share> shares);

} // namespace quorumd::receipt
