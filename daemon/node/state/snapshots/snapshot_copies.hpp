#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "coro/task.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/snapshots/snapshot_checks.hpp"
#include "daemon/node/state/snapshots/snapshot_pace.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace quorumd::etcd_files {
class etcd_export;
}

namespace quorumd::node {

/// The answer to a request for a piece of a backup that has ended.
inline constexpr const char* snapshot_not_open =
    "the snapshot is not open any more: nothing of it was asked for in 30 s, a newer one needed its disk space, or "
    "the node was started anew. Begin again";

/// Lets clients copy the newest snapshot piece by piece, as it is on the disk. A snapshot that a client copies stays
/// readable when a newer one replaces it, until the client has asked for no piece for a while, or the next snapshot
/// needs its space. Belongs to the group's loop.
class snapshot_copies {
 public:
  using receiver = snapshot_receiver;

  snapshot_copies(const turn_context& c, const snapshot_place& place, coro::worker& worker, const apply_queues& state,
                  snapshot_pace& pace, snapshot_producer& producer)
      : context_(c)
      , place_(place)
      , state_(state)
      , pace_(pace)
      , producer_(producer)
      , leftovers_{c.loop, worker, c.tasks}
      , checks_(place, leftovers_, c.observer) {}

  using format = snapshot_format;
  /// Answers soon. If a snapshot has to be taken or checked first, or all places are taken, the client asks again.
  /// etcd's format holds only the root keyspace.
  void ask(const client::snapshot_request& r, receiver done, format f = format::own);
  /// Why this member serves no backup now; nothing if it does.
  [[nodiscard]] static std::optional<snapshot_answer> objection(const admission& a);
  /// Closes snapshots that nobody copies any more; called a few times a second.
  void maintain();
  /// Whether no client has needed a snapshot for `idle_max`.
  [[nodiscard]] bool is_idle() const;
  /// Answers every client: the node stops.
  void end();

  static constexpr std::size_t copies_max = 4; ///< at a time
  static constexpr coro::duration idle_max = std::chrono::seconds(30);

 private:
  struct copy {
    std::shared_ptr<storage::snapshot_reader> file; ///< a copy has one of these two
    std::shared_ptr<etcd_files::etcd_export> converted;
    log_index index;
    coro::time_point asked; ///< for a piece
    bool busy = false;
    bool for_archive = false;
    bool ended = false; ///< its end was read, so another copy may replace it
  };
  struct opened_copy;
  [[nodiscard]] coro::task<storage::result<opened_copy>> open_copy(log_index wanted, format f);
  [[nodiscard]] coro::task<void> open(std::uint64_t ticket, log_index wanted, format f);
  [[nodiscard]] coro::task<void> convert(std::uint64_t ticket, std::uint64_t handle);
  void end_piece(std::uint64_t handle, bool good, bool last);
  [[nodiscard]] coro::task<void> read(std::uint64_t ticket, std::uint64_t handle, std::uint64_t offset);
  void answer(std::uint64_t ticket, const snapshot_answer& a);
  [[nodiscard]] bool has_place();

  const turn_context& context_;
  const snapshot_place& place_;
  const apply_queues& state_;
  snapshot_pace& pace_;
  snapshot_producer& producer_;
  const disposal leftovers_;
  snapshot_checks checks_;
  std::map<std::uint64_t, receiver> waiting_; ///< by ticket
  std::map<std::uint64_t, copy> copies_;      ///< by handle
  std::size_t opening_ = 0;
  std::uint64_t tickets_ = 0;
  coro::time_point asked_;
};

} // namespace quorumd::node
