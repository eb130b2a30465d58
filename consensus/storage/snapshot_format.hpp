#pragma once

#include "consensus/storage/block_compression.hpp"
#include "consensus/storage/snapshot_file.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The format of a snapshot file, described in docs/disk-format.md.
namespace quorumd::storage {

inline constexpr std::uint32_t snapshot_format_version = 2; ///< 1 has blocks without sections
inline constexpr std::uint32_t packed_snapshot_version = 3; ///< see snapshot_info::is_packed
inline constexpr std::size_t snapshot_header_bytes_min = 72;
inline constexpr std::size_t snapshot_header_bytes_max = std::size_t{64} * 1024;
inline constexpr std::size_t snapshot_block_head_bytes = 8;
inline constexpr std::size_t snapshot_footer_bytes = 40;

[[nodiscard]] std::vector<std::byte> encode_snapshot_header(const snapshot_info& info);
/// The header's own claim of its size. Nothing if this is no snapshot.
[[nodiscard]] std::optional<std::size_t> peek_snapshot_header_bytes(std::span<const std::byte> bytes);
struct parsed_snapshot_header {
  enum class state : std::uint8_t { good, damaged, other_version };
  parsed_snapshot_header::state state = state::damaged;
  std::uint32_t version = 0;
  snapshot_info info;
};
/// Version 2 includes version 3.
[[nodiscard]] parsed_snapshot_header parse_snapshot_header(std::span<const std::byte> header,
                                                           std::uint32_t version = snapshot_format_version);

struct snapshot_block_head {
  std::uint32_t bytes = 0; ///< 0 before the footer
  std::uint32_t crc = 0;   ///< checksum of the length and the block
};
void encode(const snapshot_block_head& h, std::byte* at);
[[nodiscard]] snapshot_block_head parse_block_head(std::span<const std::byte> bytes);
/// The checksum in a block's header.
[[nodiscard]] std::uint32_t snapshot_block_crc(std::span<const std::byte> block);

struct snapshot_footer {
  std::uint64_t blocks = 0;
  std::uint64_t bytes = 0;       ///< all blocks, without their headers
  std::uint32_t crc = 0;         ///< checksum of all blocks, in order
  bool uses_tls = false;         ///< see snapshot_info
  std::uint64_t plain_bytes = 0; ///< likewise
};
[[nodiscard]] std::vector<std::byte> encode(const snapshot_footer& f);
[[nodiscard]] std::optional<snapshot_footer> parse_snapshot_footer(std::span<const std::byte> bytes);

/// Makes the bytes of a file. Each call appends to `out`.
class snapshot_encoder {
 public:
  /// Appends the header.
  snapshot_encoder(const snapshot_info& info, std::vector<std::byte>& out);
  void add(std::span<const std::byte> block, std::vector<std::byte>& out);
  void finish(std::vector<std::byte>& out) const;

 private:
  std::optional<block_compressor> compressor_;
  snapshot_footer footer_;
};

/// A snapshot's file name is GROUP-INDEX-TERM, with 16 hexadecimal digits each, and one of these endings.
inline constexpr std::string_view snapshot_published = ".snap";
inline constexpr std::string_view snapshot_unfinished = ".tmp";
inline constexpr std::string_view snapshot_receiving = ".part";
[[nodiscard]] std::string snapshot_name(group_id group, log_index index, quorumd::term term, std::string_view kind);
struct parsed_snapshot_name {
  group_id group;
  log_index index;
  quorumd::term term;
};
[[nodiscard]] std::optional<parsed_snapshot_name> parse_snapshot_name(std::string_view name, std::string_view kind);

} // namespace quorumd::storage
