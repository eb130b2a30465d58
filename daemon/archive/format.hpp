#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/archive/failure.hpp"
#include "daemon/archive/packing/age_keys.hpp"
#include "daemon/protocol/log_shipping.hpp"

#include <chrono>
#include <optional>
#include <span>
#include <vector>

namespace quorumd::archive {

/// The stored format of an archive: see docs/reference/archive-format.md.

/// A random name for one position in the logs of all groups.
using point_id = strong_u64<struct point_tag>;

/// An object's name has everything that a plan for a restore or for retention needs. So neither needs a secret key.
struct object_name {
  enum class kind : std::uint8_t {
    piece, ///< the log between two points. With its ancestors, it has all writes that were acknowledged before `at_ms`
    snapshot, ///< a state at or after the point `from`, begun at `at_ms`
    seal,     ///< empty; the snapshot with this `id` has nothing from after `at_ms`
    end,      ///< empty; no archiver continues after the point `from`, which was current until `at_ms`
    intent,   ///< the head that follows the piece of this name. It is stored first, because only a restore can read
              ///< pieces
  };

  std::uint64_t at_ms = 0;
  point_id from{};
  point_id id{}; ///< a piece's end
  kind is = kind::piece;
  bool is_encrypted = false;

  [[nodiscard]] std::string name() const;
  [[nodiscard]] static std::optional<object_name> named(std::string_view name);
  friend auto operator<=>(const object_name&, const object_name&) = default;
};

inline constexpr const char* head_name = "head";
inline constexpr const char* policy_name = "policy";

/// Says where the archive ends, and whose it is. Each archiver replaces it.
struct head {
  cluster_id cluster{};
  std::vector<std::uint64_t> directories{};
  point_id point{};
  std::vector<client::log_position> positions{}; ///< the point's, by group
  std::uint64_t at_ms = 0;                       ///< no client has changed anything between the point and this time
  std::uint64_t recipients = 0;                  ///< a hash of the public keys of the newest snapshot

  [[nodiscard]] bool is_of(const client::log_reply& r) const;
  /// The cluster has lost entries of this history, so no archiver continues it.
  [[nodiscard]] bool is_given_up() const { return directories.empty(); }
  /// Whether it is further in the log of some group, and behind in none.
  [[nodiscard]] bool is_beyond(std::span<const client::log_position> others) const;
  /// Whether the others have all its entries, in every group.
  [[nodiscard]] bool is_within(std::span<const client::log_position> others) const;
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static result<head> decode(std::string_view bytes);
};

inline constexpr std::chrono::milliseconds for_ever = std::chrono::milliseconds::max();

/// Says how a history is kept, so that no archiver weakens it by a slip.
struct policy {
  std::string cluster_name{};
  std::chrono::milliseconds keep = for_ever;
  age_keys recipients{}; ///< sorted

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static result<policy> decode(std::string_view bytes);
};

/// A piece is cut at this size. One more reply may follow.
inline constexpr std::size_t piece_bytes_usual = std::size_t{8} * 1024 * 1024;
inline constexpr std::size_t piece_bytes_max = std::size_t{32} * 1024 * 1024;

/// Consecutive entries of a group, and a hash that their replay must meet.
struct section {
  group_id group;
  client::state_mark mark;
  std::vector<entry> entries;
};

/// Checks the entries' checksums, and copies them.
[[nodiscard]] result<std::vector<entry>> parse_entries(std::string_view bytes, group_id group);
[[nodiscard]] std::string piece_header(const object_name& piece);
void append_section(std::string& out, group_id group, const client::log_reply& r);
/// Fails if the content belongs to another name.
[[nodiscard]] result<std::vector<section>> parse_piece(std::string_view bytes, const object_name& piece);

} // namespace quorumd::archive
