#pragma once

#include "consensus/hotstuff/committee.hpp"
#include "daemon/kv/command.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::ledger {

using hotstuff::bytes;
using hotstuff::digest;

inline constexpr std::size_t charter_bytes_max = std::size_t{64} * 1024;
inline constexpr std::size_t prefix_bytes_max = 256;
inline constexpr std::size_t rows_max = 256;
inline constexpr std::uint32_t weight_max = 1'000'000;
inline constexpr std::uint64_t period_ms_least = 1000;
inline constexpr std::uint64_t snapshot_bytes_least = std::uint64_t{16} * 1024;

/// A charter's level selects the rules of ordering, of execution and of snapshots. The rules of a level never change.
inline constexpr std::uint16_t first_level = 8;
/// From this level on, blocks name their batches, and members have quotas.
inline constexpr std::uint16_t quota_level = 9;
/// From this level on, an epoch ends only with pledges, members sign each new charter, and clients get receipts.
inline constexpr std::uint16_t pledge_level = 10;
inline constexpr std::uint16_t newest_level = pledge_level;
/// The store's own level, under every charter.
inline constexpr std::uint16_t store_level = kv::link_level;

struct charter_member {
  std::string name;
  hotstuff::public_key key{};
  std::string address;               ///< HOST:PORT for the other members
  std::vector<std::string> prefixes; ///< it may write the keys that begin with one of them
  std::uint64_t quota_bytes = 0;     ///< for its keys and leases; 0: only the store's quota limits it

  /// Derived from the key. So a member with a new data directory is a new member.
  [[nodiscard]] node_id id() const;
  friend bool operator==(const charter_member&, const charter_member&) = default;
};

/// The agreement of the organisations that share a cluster.
struct charter {
  std::string name; ///< the cluster's
  std::uint64_t serial = 1;
  digest first{};  ///< the hash of the first charter; zeros in that one
  digest backup{}; ///< the SHA-256 of the file with which the cluster began; zeros: it began empty
  std::uint16_t level = newest_level;
  std::vector<charter_member> members;             ///< they lead in this order
  std::vector<std::vector<std::uint32_t>> weights; ///< the timetable: each row has a weight for each member
  std::uint64_t period_ms = 0;                     ///< each row lasts this long; 0 with a single row
  kv::settings settings{.keep_revisions = 0};
  std::uint64_t snapshot_every_bytes = std::uint64_t{256} * 1024 * 1024;

  [[nodiscard]] const charter_member* find(node_id id) const;
  /// The number of whole periods since 1970. The rows take turns by it.
  [[nodiscard]] std::uint64_t slot_at(std::uint64_t unix_ms) const { return period_ms == 0 ? 0 : unix_ms / period_ms; }
  [[nodiscard]] std::vector<hotstuff::seat> seats_in(std::uint64_t slot) const;
  /// The first row in which these members hold more than a third of the weight. One of them is then correct.
  [[nodiscard]] std::optional<std::size_t> row_with_correct(hotstuff::seat_set some) const;
  friend bool operator==(const charter&, const charter&) = default;
};

/// Why a charter is invalid, or must not be approved.
struct objection {
  enum class topic : std::uint8_t { identity, level, members, keys, weights, settings, approver };
  topic about;
  std::string text;
};
/// Nothing if a cluster can run by this charter.
[[nodiscard]] std::optional<objection> objection_to(const charter& c);

[[nodiscard]] bytes encode(const charter& c);
/// Nothing unless the bytes are a charter without an objection.
[[nodiscard]] std::optional<charter> decode_charter(std::span<const std::byte> from);
/// Reads only the serial number, which every version writes first. 0 if there is none.
[[nodiscard]] std::uint64_t serial_in(std::span<const std::byte> encoded);
/// The hash of the cluster's first charter. Every signature covers it.
[[nodiscard]] digest chain_of(const hotstuff::verifier& tools, const charter& c);

} // namespace quorumd::ledger
