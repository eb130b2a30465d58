#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/content_digest.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "daemon/node/state/snapshots/snapshot_transfer.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

/// All members take snapshots after the same blocks. The bytes of their files differ, and their content does not.
namespace quorumd::node {

/// A snapshot on a member's disk.
struct kept_snapshot {
  snapshot_summary summary;
  std::uint64_t file_bytes = 0;
};

/// Log and snapshot files need a configuration. That of a HotStuff member means nothing.
[[nodiscard]] snapshot_mark plain_mark(std::uint64_t index, std::uint64_t of_term);

/// The blocks of a snapshot of this moment, while the state goes on. Must end before the store.
class snapshot_source {
 public:
  /// Without a ledger it is a backup, which any cluster can begin with.
  snapshot_source(applier& state, const ledger_state* ledger, kv::spared_meter* meter = nullptr);

  [[nodiscard]] bool done() const { return store_.done() && given_ == ledger_.size(); }
  /// The block may be empty.
  void next(wire::byte_buffer& out, std::size_t bytes_max);
  [[nodiscard]] std::size_t visits() const { return store_.visits(); }

 private:
  state_blocks store_;
  hotstuff::bytes ledger_;
  std::size_t given_ = 0;
};

struct loaded_snapshot {
  applier::state state;
  ledger_state ledger;
};

/// How far a member has come.
struct member_progress {
  std::optional<ledger::book> book; ///< as of its last commit; nothing before its first snapshot
  log_index last_entry;             ///< the last one that its applier has got

  /// Whether the snapshot can be a later state. Faulty members with more than a third of the weight can vouch for any.
  [[nodiscard]] bool precedes(const loaded_snapshot& s) const;
};

/// Builds the state of a common snapshot in slices. Blocking.
class snapshot_loader {
 public:
  snapshot_loader(const hotstuff::crypto& tools, const kv::options& store, const kv::restoration& how = {})
      : tools_(tools)
      , builder_(how, store) {
    builder_.keep_ledger(ledger_);
  }

  [[nodiscard]] storage::result<bool> read_on(storage::snapshot_reader& file, std::size_t bytes_max) {
    mark_ = file.info().mark;
    return builder_.read_on(file, bytes_max);
  }
  [[nodiscard]] storage::result<loaded_snapshot> finish(const std::string& path);

 private:
  const hotstuff::crypto& tools_;
  state_builder builder_;
  snapshot_mark mark_;
  hotstuff::bytes ledger_;
};

/// Trusts no sender. It compares the content with the summary that the members report, and builds nothing from the file
/// before that. The state must also load, because the digest leaves the layout open, and follow `own` if there is one.
class digest_verifier final : public snapshot_verifier {
 public:
  digest_verifier(storage::file_system& files, const hotstuff::crypto& tools, const kv::options& store,
                  const snapshot_summary& wanted, const member_progress* own)
      : files_(files)
      , tools_(tools)
      , wanted_(wanted)
      , own_(own)
      , sum_(tools, level_)
      , loader_(tools, store, as_outline) {}

  [[nodiscard]] storage::result<bool> read_on(storage::snapshot_reader& file, std::size_t bytes_max) override;
  /// The outline of the accepted file.
  [[nodiscard]] loaded_snapshot take_state() { return std::move(*loaded_); }

 private:
  [[nodiscard]] storage::result<bool> load_on(std::size_t bytes_max);

  storage::file_system& files_;
  const hotstuff::crypto& tools_;
  const snapshot_summary wanted_;
  const member_progress* own_;
  std::uint16_t level_ = ledger::newest_level; ///< only the untrusted file names its level, so each level is tried
  bool matches_ = false;
  content_digest sum_;
  std::unique_ptr<storage::snapshot_reader> later_pass_;
  snapshot_loader loader_;
  std::optional<loaded_snapshot> loaded_;
};

/// Gets each new common snapshot, after its file is durable.
class snapshot_owner {
 public:
  virtual ~snapshot_owner() = default;
  virtual void taken(const kept_snapshot& s) = 0;
  /// Gets the outline. If that replaces the state, complete() follows.
  virtual void install(loaded_snapshot loaded, const kept_snapshot& s) = 0;
  virtual void complete(applier::state whole) = 0;
  /// Another member's file has replaced the damaged one.
  virtual void replaced(const kept_snapshot& s) = 0;
};

[[nodiscard]] storage::snapshot_info info_of(const snapshot_place& place, const ledger::book& b, std::uint64_t unix_ms);
/// Reads a common snapshot of this member's own disk. Blocking.
[[nodiscard]] storage::result<loaded_snapshot> load_common(storage::file_system& files, const std::string& path,
                                                           const hotstuff::crypto& tools, const kv::options& store,
                                                           const storage::snapshot_progress& progress);
/// Writes and publishes a common snapshot. Blocking.
[[nodiscard]] storage::result<kept_snapshot> write_common(const snapshot_place& place, const hotstuff::crypto& tools,
                                                          applier& state, const ledger_state& ledger);

} // namespace quorumd::node
