#pragma once

#include <algorithm>
#include <cstdint>

namespace quorumd::node {

/// Says how much disk space a group's next snapshot needs.
///
/// A file is usually smaller than the memory of its stores. But each block repeats the bases of its packed values, so
/// at worst a file saves nothing by packing, and no figure of the stores shows that in advance. Only two bounds hold:
/// the stores' full size, and the last file together with all that was logged since.
///
/// A file also repeats a key for each version, and holds users and sessions. It can thus exceed even the full size. The
/// last file's excess is the estimate for that.
class snapshot_size {
 public:
  struct stores {
    std::uint64_t memory_bytes = 0;
    std::uint64_t plain_bytes = 0;

    [[nodiscard]] std::uint64_t saved_bytes() const { return plain_bytes - std::min(plain_bytes, memory_bytes); }
  };

  /// The member has started from a file of that size, or has installed one. 0: it has none.
  void loaded(std::uint64_t file_bytes) { file_bytes_ = file_bytes; }
  /// It has written a file of such stores.
  void written(stores s, std::uint64_t file_bytes) {
    file_bytes_ = file_bytes;
    excess_bytes_ = excess_of(s, file_bytes);
    const auto repeated = static_cast<double>(std::min(excess_bytes_, s.saved_bytes()));
    repeated_share_ = repeated / static_cast<double>(std::max(s.memory_bytes, sample_bytes_min));
  }
  /// Likewise, but the file found no space after so many bytes.
  void failed(stores s, std::uint64_t file_bytes) { excess_bytes_ = std::max(excess_bytes_, excess_of(s, file_bytes)); }

  /// The last file was so much larger than the memory of its stores.
  [[nodiscard]] std::uint64_t excess_bytes() const { return excess_bytes_; }
  /// The likely size of the repeated bases in a file of such stores. History yields to them.
  [[nodiscard]] std::uint64_t repeated_bytes(stores s) const {
    return std::min(s.saved_bytes(), static_cast<std::uint64_t>(repeated_share_ * static_cast<double>(s.memory_bytes)));
  }
  [[nodiscard]] std::uint64_t needed_bytes(stores s, std::uint64_t logged_bytes) const {
    return std::max(s.memory_bytes + excess_bytes_, std::min(s.plain_bytes, file_bytes_ + logged_bytes));
  }

 private:
  static constexpr std::uint64_t sample_bytes_min = std::uint64_t{1}
                                                    << 20; ///< a tiny store says nothing about a large one

  [[nodiscard]] static std::uint64_t excess_of(stores s, std::uint64_t file_bytes) {
    return file_bytes - std::min(file_bytes, s.memory_bytes);
  }

  std::uint64_t file_bytes_ = 0;
  std::uint64_t excess_bytes_ = 0;
  double repeated_share_ = 0; ///< in the last file, for each byte of memory
};

} // namespace quorumd::node
