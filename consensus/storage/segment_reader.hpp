#pragma once

#include "consensus/storage/batch_damage.hpp"
#include "consensus/storage/file.hpp"
#include "consensus/storage/wal_format.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::storage {

inline constexpr const char* damaged_header_text = "the header of the segment is damaged, but batches follow it";

/// Reads a segment's file from front to back, with only a small window in memory. For recovery and tools. It never
/// changes the file.
class segment_reader {
 public:
  [[nodiscard]] static result<std::unique_ptr<segment_reader>> open(file_system& fs, const std::string& path,
                                                                    std::uint32_t oldest_version = wal_format_version);

  [[nodiscard]] const std::string& path() const { return file_->path(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] const parsed_segment_header& header() const { return header_; }

  /// The batch that the caller expects: its segment and its number. Nothing: any.
  struct expected {
    std::optional<std::uint64_t> segment_id;
    std::optional<std::uint64_t> number;
    bool whole = true; ///< whether its checksum must be right
  };
  enum class found : std::uint8_t {
    good,
    nothing, ///< zeros, or the end of the file
    stale,   ///< from an earlier use of the file, for another segment
    damaged, ///< anything else that is not a whole batch
  };
  struct batch {
    segment_reader::found state = found::nothing;
    batch_header header;
    std::span<const std::byte> records; ///< valid until the next call
    std::uint64_t padded = 0;           ///< bytes in the file
    std::string why;                    ///< the reason if it is not good
  };
  [[nodiscard]] result<batch> read(std::uint64_t offset, const expected& e);

  /// A batch in which only payloads and padding are damaged.
  struct damaged_batch {
    std::vector<std::byte> bytes; ///< the whole batch, with the damaged payloads
    std::vector<lost_payload> lost;
  };
  /// Reads such a batch after read() found damage. Nothing if other parts are damaged.
  [[nodiscard]] result<std::optional<damaged_batch>> read_damaged(std::uint64_t offset, expected e);

  /// Searches from the offset on for a whole batch of that segment which proves that batch `number` was durable.
  /// Returns its offset. Only the segment's id makes it a proof, because clients may have written bytes that look like
  /// any batch, in this or an earlier use of the file. `id_mask` has the bits of the id that are known.
  [[nodiscard]] result<std::optional<std::uint64_t>>
  find_proof(std::uint64_t offset, std::uint64_t segment_id, std::uint64_t number, std::uint64_t id_mask = UINT64_MAX);
  /// The same for a segment with a damaged header. Its first batch contains the id. That batch must be whole.
  /// Its position never holds clients' bytes. Returns the offset of a later batch which proves that it was durable.
  [[nodiscard]] result<std::optional<std::uint64_t>> find_proof_without_header();

  /// The first entry with a whole header between the offsets. It identifies the damaged part.
  [[nodiscard]] result<std::optional<entry_header>> find_entry(std::uint64_t from, std::uint64_t to);

 private:
  segment_reader(std::unique_ptr<file> f, std::uint64_t bytes)
      : file_(std::move(f))
      , bytes_(bytes) {}
  /// The bytes from the offset on; fewer at the end of the file.
  [[nodiscard]] result<std::span<const std::byte>> view(std::uint64_t offset, std::size_t bytes);

  std::unique_ptr<file> file_;
  std::uint64_t bytes_;
  parsed_segment_header header_;
  std::vector<std::byte> window_;
  std::uint64_t window_at_ = 0;
  std::size_t window_bytes_ = 0;
};

} // namespace quorumd::storage
