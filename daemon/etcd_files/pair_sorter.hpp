#pragma once

#include "consensus/storage/file.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::etcd_files {

/// Sorts more pairs than memory should hold: it writes sorted runs to a scratch file, and merges them. It holds one run
/// while it writes, and 16 KiB of each while it merges. Blocking.
class pair_sorter {
 public:
  explicit pair_sorter(std::unique_ptr<storage::file> scratch, std::size_t run_bytes = std::size_t{4} * 1024 * 1024)
      : scratch_(std::move(scratch))
      , run_bytes_(run_bytes) {}

  void add(std::string key, std::string value);
  /// Call it after every few pairs.
  [[nodiscard]] storage::result<void> spill_if_full();
  /// Begins to read at the lowest key. It may be called again.
  [[nodiscard]] storage::result<void> rewind();
  [[nodiscard]] bool done() const { return heads_.empty(); }
  [[nodiscard]] storage::result<std::pair<std::string, std::string>> next();

 private:
  struct run {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t at = 0; ///< the next byte to read
    std::uint64_t buffer_at = 0;
    std::string buffer{};
  };
  [[nodiscard]] storage::result<void> spill();
  [[nodiscard]] storage::result<void> read(run& r, std::string& into);
  [[nodiscard]] storage::result<std::string> read_text(run& r);
  [[nodiscard]] storage::result<void> offer(run& r);

  const std::unique_ptr<storage::file> scratch_;
  const std::size_t run_bytes_;
  std::vector<std::pair<std::string, std::string>> held_;
  std::size_t held_bytes_ = 0;
  std::vector<run> runs_;
  std::multimap<std::string, run*> heads_; ///< the next key of each run
};

} // namespace quorumd::etcd_files
