#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/snapshots/decoded_blocks.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::node {

/// Checks a snapshot in little memory. Only the catalog keeps its keys.
inline constexpr kv::restoration as_outline{.as_of = {}, .outline = true};

/// Builds the state of a snapshot, a slice of its blocks at a time, so that others can use the worker in between.
/// Blocking. Discard it after an error. `corrupt` and `version` (written by a later version) name the file.
class state_builder {
 public:
  /// So many threads decode the blocks of a file, including the caller's. All stores share one heap.
  explicit state_builder(const kv::restoration& how = {}, const kv::options& store = {}, std::size_t threads = 1)
      : how_(how)
      , options_(kv::with_pages(store))
      , slots_(threads) {}

  /// Reads the next blocks, about so many bytes. Whether there are more.
  [[nodiscard]] storage::result<bool> read_on(storage::snapshot_reader& reader, std::size_t bytes_max);
  /// Reads all remaining blocks, and finishes.
  [[nodiscard]] storage::result<applier::state> read_all(storage::snapshot_reader& reader,
                                                         const storage::snapshot_progress& progress);
  /// Takes the next block.
  [[nodiscard]] storage::result<void> take(std::span<const std::byte> block);
  /// Collects the ledger of a common snapshot there. Without this call, such a snapshot is refused.
  void keep_ledger(std::vector<std::byte>& into) { ledger_ = &into; }
  /// The members, which stand in the first block.
  [[nodiscard]] const membership& members() const { return state_.members; }
  /// The feature level, which stands in the first block too.
  [[nodiscard]] std::uint16_t level() const { return level_; }
  /// Whether `default` is a standby. That stands in the first block too.
  [[nodiscard]] bool is_standby() const { return is_standby_; }
  /// After the last block: see kv::store_builder::finish_some().
  [[nodiscard]] bool finish_some(std::size_t count) { return store_ && store_->finish_some(count); }
  /// Returns the state. Call this once, after the last block.
  [[nodiscard]] storage::result<applier::state> finish();

 private:
  [[nodiscard]] storage::result<void> begin_keyspace(std::span<const std::byte> body);
  [[nodiscard]] storage::result<void> finish_store();
  [[nodiscard]] kv::restoration restoration_now() const;
  [[nodiscard]] bool fits_catalog() const;
  [[nodiscard]] storage::result<void> take(const kv::snapshot_section_view& section,
                                           std::span<kv::prepared_record> records);
  [[nodiscard]] storage::result<void> take(decoded_blocks& blocks);

  const kv::restoration how_;
  const kv::options options_;
  std::string path_;
  std::vector<decoded_blocks> slots_;      ///< one for each thread
  std::optional<kv::store_builder> store_; ///< from the first section on
  bool has_members_ = false;
  std::uint16_t level_ = 0;
  bool is_standby_ = false;
  std::vector<std::byte>* ledger_ = nullptr;
  applier::state state_;
};

} // namespace quorumd::node
