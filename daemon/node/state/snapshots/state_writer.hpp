#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "coro/event.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::node {

/// The blocks of a snapshot. It shows the state at the time of construction, while the state continues to change.
/// Belongs to the store's loop, and must end before the store.
class state_blocks {
 public:
  state_blocks(kv::store& store, const membership& members, kv::snapshot_scope scope = kv::snapshot_scope::all,
               kv::spared_meter* meter = nullptr);
  /// For a keyspace other than `default`.
  state_blocks(kv::store& store, const kv::snapshot_keyspace& head, kv::snapshot_scope scope = kv::snapshot_scope::all,
               kv::spared_meter* meter = nullptr);

  [[nodiscard]] const kv::snapshot_header& header() const { return cursor_.header(); }
  [[nodiscard]] bool done() const { return begun_ && cursor_.done(); }
  /// Replaces `out` by the next block, of about so many bytes. It may be empty before done(), if all visited keys were
  /// newer than the snapshot.
  void next(wire::byte_buffer& out, std::size_t bytes_max);
  /// Keys, versions, leases and sessions that the last call of next() visited.
  [[nodiscard]] std::size_t visits() const { return visits_; }

 private:
  [[nodiscard]] bool has_leases();
  void next_leases(wire::byte_buffer& out, std::size_t bytes_max);
  [[nodiscard]] bool has_accounts() const;
  void next_accounts(wire::byte_buffer& out, std::size_t bytes_max);

  kv::snapshot_cursor cursor_;
  const std::vector<std::byte> members_;
  const kv::snapshot_keyspace head_{};
  bool begun_ = false;
  bool told_leases_ = false; ///< see has_leases()
  std::size_t next_account_ = 0;
  std::size_t next_staged_ = 0;
  std::size_t next_session_ = 0;
  std::size_t visits_ = 0;
};

/// The blocks of all keyspaces in a group, at the index that the group has reached now. Small keyspaces share blocks.
/// Belongs to the group's loop.
class group_blocks {
 public:
  /// A keyspace with a queue of entries comes to that index later. `arrived` is set then.
  group_blocks(apply_queues& state, coro::event& arrived, kv::snapshot_scope scope = kv::snapshot_scope::all);
  /// Likewise, only those of one tenant, which must exist.
  group_blocks(apply_queues& state, coro::event& arrived, kv::keyspace_id tenant);
  /// For a state that nobody else uses. Its values stay packed if they came so.
  explicit group_blocks(applier::state& state);

  [[nodiscard]] bool done() const { return next_ == count_; }
  /// Whether the next keyspace has yet to come to the index. Until then, next() must not be called.
  [[nodiscard]] bool waits() const { return !parts_->contains(next_); }
  /// See state_blocks.
  void next(wire::byte_buffer& out, std::size_t bytes_max);
  [[nodiscard]] std::size_t visits() const { return visits_; }

 private:
  struct part {
    std::shared_ptr<void> holder;
    std::unique_ptr<state_blocks> blocks; ///< ends before its holder
  };
  using parts = std::map<std::size_t, part>;

  [[nodiscard]] apply_queues::visitor collector(apply_queues& state, coro::event& arrived, kv::snapshot_scope scope);
  void advance(wire::byte_buffer& out, std::size_t bytes_max);

  const std::shared_ptr<parts> parts_ = std::make_shared<parts>();
  std::size_t count_ = 0;
  std::size_t next_ = 0;
  std::size_t visits_ = 0;
  wire::byte_buffer piece_;
};

/// `info` with the format of group_blocks(state).
[[nodiscard]] storage::snapshot_info with_format_of(const applier::state& state, storage::snapshot_info info);

/// Writes a state that nobody else uses meanwhile, and publishes it. Blocking, until all of it is written.
[[nodiscard]] storage::result<storage::snapshot_file>
write_state(storage::file_system& files, const std::string& directory, const storage::snapshot_info& info,
            applier::state& state, const storage::snapshot_progress& progress);

} // namespace quorumd::node
