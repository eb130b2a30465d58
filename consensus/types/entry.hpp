#pragma once

#include "consensus/types/chunk.hpp"
#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace quorumd {

/// The kind of a log entry. A node keeps and forwards entries whose kind it does not know, and stops when it has to
/// apply one.
enum class entry_kind : std::uint16_t {
  leader_start = 0, ///< the first entry of a new leader's term (paper §8); see raft::options::names_terms
  command = 1,      ///< an encoded command of the state machine
  incarnations = 2, ///< which data directory each member has, for the record
  members = 3,      ///< the members (configuration.hpp), in force as soon as the entry is appended
  withheld = 4,     ///< replaces a command in the log of a witness, which holds no data; no payload
  // Only in the log of a HotStuff member (consensus/hotstuff/codec.hpp):
  block = 5,       ///< a committed block
  voted_block = 6, ///< in the journal: a block that got this member's vote, or an ancestor of one
  signer = 7,      ///< in the journal: this member's promises
};

/// The portable header before each payload: 40 bytes, little-endian, the same in every node's log and in every append.
/// docs/disk-format.md describes it.
///   0 version u16 | 2 kind u16 | 4 payload bytes u32 | 8 group u64 | 16 term u64 | 24 index u64
///   32 CRC-32C of the payload u32 | 36 CRC-32C of bytes 0 to 36 u32
inline constexpr std::size_t entry_header_bytes = 40;
inline constexpr std::uint16_t entry_version = 2; ///< 1 held commands without an envelope
/// The largest payload of one entry.
inline constexpr std::size_t entry_payload_max = std::size_t{12} * 1024 * 1024;

/// The size of an entry with that payload: header and payload, padded to 8 bytes.
[[nodiscard]] constexpr std::size_t entry_encoded_bytes(std::size_t payload_bytes) {
  return (entry_header_bytes + payload_bytes + 7) & ~std::size_t{7};
}

/// One entry of a group's log. It refers to its portable bytes and keeps their chunk alive. Cheap to copy.
class entry {
 public:
  entry() = default;

  [[nodiscard]] quorumd::term term() const { return term_; }
  [[nodiscard]] log_index index() const { return index_; }
  [[nodiscard]] entry_kind kind() const { return kind_; }
  [[nodiscard]] std::span<const std::byte> payload() const { return {data_ + entry_header_bytes, payload_bytes_}; }
  /// Header, payload and padding: the same bytes in every log and frame.
  [[nodiscard]] std::span<const std::byte> encoded() const { return {data_, entry_encoded_bytes(payload_bytes_)}; }
  /// The chunk that holds these bytes. It may be much larger.
  [[nodiscard]] const chunk_ref& chunk() const { return chunk_; }

  /// A new entry with its own chunk: for the core's own entries and for tests.
  [[nodiscard]] static entry make(group_id group, quorumd::term term, log_index index, entry_kind kind,
                                  std::span<const std::byte> payload);

  enum class parse_error : std::uint8_t {
    truncated,
    version,
    length,
    header_checksum,
    payload_checksum,
    number,
    group
  };
  struct parsed; // an entry, or the reason why there is none
  /// Reads the entry at the front of the bytes, without copying. The bytes lie in the chunk. Checks that the entry
  /// belongs to the group, and the checksums of header and payload.
  [[nodiscard]] static parsed parse(chunk_ref chunk, std::span<const std::byte> bytes, group_id group);

 private:
  friend class proposal;
  chunk_ref chunk_;
  const std::byte* data_ = nullptr;
  std::uint32_t payload_bytes_ = 0;
  entry_kind kind_ = entry_kind::leader_start;
  quorumd::term term_;
  log_index index_;
};

struct entry::parsed {
  std::optional<entry> value;
  parse_error error = parse_error::truncated;
};

/// The error in words.
[[nodiscard]] const char* describe(entry::parse_error error);

/// The fields of a portable header. Tools and recovery read them without the payload.
struct entry_header {
  std::uint16_t version = 0;
  entry_kind kind = entry_kind::leader_start;
  std::uint32_t payload_bytes = 0;
  group_id group;
  quorumd::term term;
  log_index index;
  std::uint32_t payload_crc = 0;

  friend bool operator==(const entry_header&, const entry_header&) = default;
};
/// The header at the front of the bytes. Nothing if there are too few bytes or the checksum is wrong.
[[nodiscard]] std::optional<entry_header> read_entry_header(std::span<const std::byte> bytes);

/// A command that has no place in a log yet. Its payload and checksum are complete, with room for the header before
/// them. The node that accepts a command creates the proposal; the leader seals it.
class proposal {
 public:
  proposal() = default;
  /// Reserves room for a payload of that size. The caller fills payload() and then calls finish() once.
  proposal(chunk_arena& arena, std::size_t payload_bytes, entry_kind kind = entry_kind::command);

  [[nodiscard]] std::span<std::byte> payload() { return {data_ + entry_header_bytes, payload_bytes_}; }
  [[nodiscard]] std::span<const std::byte> payload() const { return {data_ + entry_header_bytes, payload_bytes_}; }
  /// Computes the payload's checksum and clears the padding.
  void finish();
  /// Writes the header in place and returns the entry. Call it once.
  [[nodiscard]] entry seal(group_id group, quorumd::term term, log_index index) &&;

  [[nodiscard]] std::size_t encoded_bytes() const { return entry_encoded_bytes(payload_bytes_); }
  [[nodiscard]] entry_kind kind() const { return kind_; }
  /// The chunk that holds the payload.
  [[nodiscard]] const chunk_ref& chunk() const { return chunk_; }

 private:
  chunk_ref chunk_;
  std::byte* data_ = nullptr;
  std::uint32_t payload_bytes_ = 0;
  std::uint32_t payload_crc_ = 0;
  entry_kind kind_ = entry_kind::command;
};

} // namespace quorumd
