#pragma once

#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/verification.hpp"

#include <span>
#include <string>
#include <vector>

namespace quorumd::cli {

/// The result of comparing the hashes of the members' keys. Hashes can be compared if the members have the same current
/// and compacted revisions.
struct hash_comparison {
  /// Names of the members that have the majority's hash, in the largest group that can be compared.
  std::vector<std::string> agree;
  std::vector<std::string> differ; ///< names of the members whose hash differs from the majority's in their group
  /// Names of the members that sent no hash, or are at another revision than the largest group.
  std::vector<std::string> missing;

  /// Whether all members were compared and agree.
  [[nodiscard]] bool whole() const { return differ.empty() && missing.empty(); }
};
/// Ignores witnesses, which hold no keys. If two of two differ, both are in `differ`.
[[nodiscard]] hash_comparison compare_hashes(std::span<const client::status_row> rows);

/// The result as a line for people.
[[nodiscard]] std::string comparison_text(const hash_comparison& c);
/// A heading, and a line for each member.
[[nodiscard]] std::string hash_table(std::span<const client::status_row> rows);
/// An object with the members, their hashes and the result.
[[nodiscard]] std::string hash_json(std::span<const client::status_row> rows, const hash_comparison& c);

/// A line for a person.
[[nodiscard]] std::string verification_text(const client::verification& v);

} // namespace quorumd::cli
