#pragma once

#include "daemon/kv/keyspace_id.hpp"
#include "daemon/kv/snapshot.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/codec_error.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace quorumd::kv {

/// The content of a snapshot file: blocks of sections. Each section starts with its kind, version and length. The state
/// comes first, and records are in order. The code that stores a block keeps its length and checks its checksum. A
/// section of a later version is refused, never skipped: without it, the state would differ from the other members'.
enum class snapshot_section : std::uint16_t {
  state = 1,           ///< the store without its records: one message. Version 2 from link_level on
  members = 2,         ///< the members whose data directory is on record: node::membership::encode()
  records = 3,         ///< one message
  settings = 4,        ///< one message; absent if there are no settings. Version 2 if history has a maximum age
  session = 5,         ///< one message for each session
  leases = 6,          ///< any number of messages, before the sessions; at least one from lease_level on
  accounts = 7,        ///< the same, from auth_level on
  ledger = 8,          ///< only in the common snapshots of HotStuff members: any number of pieces, after the records
  keyspace = 9,        ///< the following sections are that keyspace's, from `state` on and without `members`
  packing = 10,        ///< after the state, if values stay packed: the store's savings, two numbers i64
  packed_records = 11, ///< like `records`, with the bases that they need. Only after `packing`
  standby = 12,        ///< from standby_level on, before the records: one message, and one for each staged part
};
/// Versions of sections. Raise them with every change of their content.
inline constexpr std::uint16_t snapshot_section_version = 1;
inline constexpr std::uint16_t snapshot_settings_version = 2;
/// An earlier version would not protect the copies, and would apply commands that the others refuse.
inline constexpr std::uint16_t snapshot_state_version = 2;
/// Kind u16, version u16, length of the body u32. Bodies are padded to 8 bytes.
inline constexpr std::size_t snapshot_section_head_bytes = 8;

struct snapshot_section_view {
  snapshot_section kind = snapshot_section::state;
  std::span<const std::byte> body;
};

/// The content of the section `keyspace`: two numbers u64, little-endian.
struct snapshot_keyspace {
  keyspace_id id;
  std::uint64_t index_offset = 0; ///< its store counts each entry by so much more than the log
};

/// The content of a section `standby`. The first one has the head, and each further one has a staged part.
struct snapshot_standby {
  standby_head head{};
  std::vector<source_record> staged{};
};

/// Append a section to the buffer.
void encode_snapshot_section(wire::byte_buffer& out, snapshot_section kind, std::span<const std::byte> body);
/// Includes the settings, in a section after the header.
void encode_snapshot_header(wire::byte_buffer& out, const snapshot_header& header);
void encode_snapshot_keyspace(wire::byte_buffer& out, const snapshot_keyspace& k);
void encode_snapshot_packing(wire::byte_buffer& out, const packing_savings& s);
/// The section is `packed_records` if a record has a base. Versions before 0.6.0 refuse tombstones of the revision
/// `compacted`, so those go into a list that they ignore.
void encode_snapshot_records(wire::byte_buffer& out, std::span<const record_view> records, revision compacted = {});

void encode_snapshot_session(wire::byte_buffer& out, const session_record& s);
void encode_snapshot_leases(wire::byte_buffer& out, std::span<const lease_record> leases);
void encode_snapshot_accounts(wire::byte_buffer& out, std::span<const account_item> items);
void encode_snapshot_standby(wire::byte_buffer& out, const snapshot_standby& s);

/// Removes the first section from the rest of a block, which must be 8-byte aligned and not empty. `unknown_kind`: a
/// later version wrote it.
[[nodiscard]] wire::decoded<snapshot_section_view> take_snapshot_section(std::span<const std::byte>& rest);
/// Decode a section's body.
[[nodiscard]] wire::decoded<snapshot_header> decode_snapshot_header(std::span<const std::byte> body);
[[nodiscard]] wire::decoded<snapshot_keyspace> decode_snapshot_keyspace(std::span<const std::byte> body);
[[nodiscard]] wire::decoded<packing_savings> decode_snapshot_packing(std::span<const std::byte> body);
[[nodiscard]] wire::decoded<settings> decode_snapshot_settings(std::span<const std::byte> body);
/// The returned session owns its bytes.
[[nodiscard]] wire::decoded<session_record> decode_snapshot_session(std::span<const std::byte> body);
[[nodiscard]] wire::decoded<std::vector<lease_record>> decode_snapshot_leases(std::span<const std::byte> body);
[[nodiscard]] wire::decoded<std::vector<account_item>> decode_snapshot_accounts(std::span<const std::byte> body);
/// The views are valid as long as the body.
[[nodiscard]] wire::decoded<snapshot_standby> decode_snapshot_standby(std::span<const std::byte> body);
/// Replaces `out`. The views are valid as long as the body.
[[nodiscard]] wire::decoded<void> decode_snapshot_records(std::span<const std::byte> body,
                                                          std::vector<record_view>& out);
/// Likewise. It does not look into the deltas; see whole_value().
[[nodiscard]] wire::decoded<void> decode_snapshot_packed_records(std::span<const std::byte> body,
                                                                 std::vector<record_view>& out);

} // namespace quorumd::kv
