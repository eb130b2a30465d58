#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "coro/event.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "daemon/node/common/measuring/group_metrics.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_checks.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

namespace quorumd::etcd_files {
class etcd_export;
}

namespace quorumd::node {

/// Lets clients copy the newest snapshot piece by piece, as it is on the disk. A snapshot that a client copies stays
/// readable when a newer one replaces it, until the client has asked for no piece for a while. Belongs to the group's
/// loop.
class snapshot_copies {
 public:
  using receiver = snapshot_receiver;

  struct seams {
    snapshot_place place;
    coro::loop& loop;
    coro::worker& worker;
    coro::task_group& tasks;
    coro::event& wake;
    const apply_queues& state;
    const std::string& corrupt; ///< why this node's state is corrupt; empty if it is not
    snapshot_pace& pace;
    snapshot_traffic& sent;
    node::observer& observer;
    bool witness = false;
    /// Begins a snapshot of the present state, unless one is under way. Returns why the last one failed, if it did.
    std::function<std::string()> take_one;
  };

  explicit snapshot_copies(seams s)
      : seams_(std::move(s))
      , leftovers_{seams_.loop, seams_.worker, seams_.tasks}
      , checks_(seams_.place, leftovers_, seams_.observer) {}

  using format = snapshot_format;
  /// Answers soon. If a snapshot has to be taken or checked first, the client asks again. Only etcd's format can hold
  /// one keyspace alone.
  void ask(const client::snapshot_request& r, receiver done, format f = format::own, kv::keyspace_id of = {});
  /// Closes snapshots that nobody copies any more; called a few times a second.
  void maintain();
  /// Answers every client: the node stops.
  void end();

  static constexpr std::size_t copies_max = 4; ///< at a time
  static constexpr coro::duration idle_max = std::chrono::seconds(30);

 private:
  struct copy {
    std::shared_ptr<storage::snapshot_reader> file; ///< a copy has one of these two
    std::shared_ptr<etcd_files::etcd_export> converted;
    coro::time_point asked; ///< for a piece
    bool busy = false;
    bool ended = false; ///< its end was read, so another copy may replace it
    kv::keyspace_id of;
  };
  [[nodiscard]] coro::task<void> open(std::uint64_t ticket, log_index wanted, format f, kv::keyspace_id of);
  [[nodiscard]] coro::task<void> convert(std::uint64_t ticket, std::uint64_t handle);
  void end_piece(std::uint64_t handle, bool good, bool last);
  [[nodiscard]] coro::task<void> read(std::uint64_t ticket, std::uint64_t handle, std::uint64_t offset);
  void answer(std::uint64_t ticket, const snapshot_answer& a);
  [[nodiscard]] bool has_place(kv::keyspace_id of);

  const seams seams_;
  const disposal leftovers_;
  snapshot_checks checks_;
  std::map<std::uint64_t, receiver> waiting_; ///< by ticket
  std::map<std::uint64_t, copy> copies_;      ///< by handle
  std::multiset<kv::keyspace_id> opening_;
  std::uint64_t tickets_ = 0;
};

} // namespace quorumd::node
