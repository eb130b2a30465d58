#pragma once

#include "consensus/raft/core.hpp"
#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

namespace quorumd::etcd_files {
class etcd_export;
}

namespace quorumd::node {

/// Lets the clients of a tenant save its keyspace in etcd's format. A backup reads only that keyspace's store, and
/// needs no snapshot of the group.
///
/// A client gets a handle at once, and its backup waits in line. Until it has bytes, the client gets empty pieces. When
/// its turn comes, the whole store goes into a scratch file, whether the client reads or not: otherwise a slow client
/// would keep old versions in memory. Each keyspace has one place in the line. Belongs to the group's loop.
class tenant_backups {
 public:
  tenant_backups(const turn_context& turn, std::size_t slice_bytes, const raft::core& core,
                 const snapshot_folder& folder, apply_queues& stores, const applier& state, snapshot_pace& pace)
      : turn_(turn)
      , slice_bytes_(slice_bytes)
      , core_(core)
      , folder_(folder)
      , stores_(stores)
      , state_(state)
      , pace_(pace) {}

  /// Answers soon. The keyspace has applied everything that the backup must include.
  void ask(const client::snapshot_request& r, kv::keyspace_id of, snapshot_receiver done);
  /// Answers clients that wait, and drops the backups of those that have left; called a few times a second.
  void maintain();
  /// A snapshot is about to replace the stores. Backups that still read them begin again afterwards.
  void release_stores();
  /// Answers every client: the node stops.
  void end();

  static constexpr std::size_t running_max = 3;

 private:
  struct backup {
    backup(coro::loop& l, kv::keyspace_id id, std::uint64_t number)
        : of(id)
        , handle(number)
        , asked(l.now())
        , changed(l) {}

    const kv::keyspace_id of;
    const std::uint64_t handle;
    coro::time_point asked;   ///< the last request or answer
    snapshot_receiver client; ///< waits for a piece; empty if none does
    coro::event changed;
    std::optional<group_blocks> blocks; ///< while it reads the store
    bool has_pieces = false;            ///< it has read all of the store
    bool is_dropped = false;
  };
  using exported = storage::result<std::shared_ptr<etcd_files::etcd_export>>;

  void open(kv::keyspace_id of, const snapshot_receiver& done);
  void start_next();
  [[nodiscard]] coro::task<void> run(std::shared_ptr<backup> b);
  /// Null if the backup has lost the store, or was dropped.
  [[nodiscard]] coro::task<exported> read_store(std::shared_ptr<backup> b);
  [[nodiscard]] coro::task<void> serve(std::shared_ptr<backup> b, exported from);
  void answer(backup& b, const snapshot_answer& a);
  void drop(backup& b);

  const turn_context& turn_;
  const std::size_t slice_bytes_;
  const raft::core& core_;
  const snapshot_folder& folder_;
  apply_queues& stores_;
  const applier& state_;
  snapshot_pace& pace_;
  std::map<kv::keyspace_id, std::shared_ptr<backup>> backups_;
  std::deque<std::shared_ptr<backup>> line_; ///< those that do not run yet
  std::size_t running_ = 0;
  std::uint64_t opened_ = 0;
};

} // namespace quorumd::node
