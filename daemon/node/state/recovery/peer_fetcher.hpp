#pragma once

#include "consensus/storage/wal.hpp"
#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"
#include "daemon/node/state/snapshots/snapshot_transfer.hpp"
#include "wire/transport.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

struct fetch_timeouts {
  coro::duration nobody = std::chrono::seconds(60); ///< for any answer, and for the next bytes of a snapshot
  coro::duration connect = std::chrono::seconds(3); ///< for the last members to connect, if the others lack an entry
  coro::duration answer = std::chrono::seconds(10);
};

/// Fetches the data without which a member cannot start from the other members. Raft does not run meanwhile, so this
/// member does not vote or acknowledge anything. Blocking, with its own loop.
class peer_fetcher final : private wire::peer_handler {
 public:
  peer_fetcher(const wire::transport_options& others, const coro::clock& clock, coro::network& network,
               coro::entropy& entropy, wire::peer_observer& observer, fetch_timeouts timeouts = {});
  ~peer_fetcher() override;

  /// Restores a damaged entry on the disk, and returns the name of the member that had it. Every member's log is good
  /// for that, committed or not: entries of one term and index are the same everywhere, and this log has their
  /// checksums. `not_found` if no member that can be reached has the entry.
  [[nodiscard]] storage::result<std::string> fetch_entry(storage::file_system& files, const storage::lost_entry& lost);
  /// Gets a snapshot from the leader, or from any member while none leads. It checks it and publishes it. Snapshots
  /// hold only committed entries, and the log's recovery aligns itself with the newest one. `not_found` if nothing
  /// arrives in time. This must be the last call.
  [[nodiscard]] storage::result<void> fetch_snapshot(const snapshot_place& place, log_index at_least,
                                                     const storage::snapshot_progress& progress);

 private:
  struct member {
    std::string name;
    bool lends = true;     ///< it has answered so far
    bool declined = false; ///< to lend the current entry
    bool asked = false;    ///< on its current stream; a question is lost if another stream replaces that one
  };
  struct download {
    snapshot_place place;
    log_index at_least;
    node_id from{};
    std::uint64_t number = 0;
    std::optional<storage::result<void>> ended{}; ///< the snapshot is durable here, or why it cannot be
  };

  [[nodiscard]] storage::result<void> connect(const std::string& for_path);
  [[nodiscard]] coro::task<void> disconnect();
  [[nodiscard]] coro::task<void> run_ticks();
  void on_peer_up(node_id id, const wire::peer_info& info) override;
  void on_peer_down(node_id id, const std::string&) override;
  void on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold) override;
  void on_peer_writable(node_id, bool) override {}
  std::optional<std::string> check_incarnation(node_id, incarnation, log_index) override { return std::nullopt; }

  // References: the caller waits in the same statement.
  [[nodiscard]] coro::task<storage::result<std::string>> restore(storage::file_system& files,
                                                                 const storage::lost_entry& lost);
  [[nodiscard]] coro::task<void> ask(node_id from, const entry_header& h);
  [[nodiscard]] bool answered(node_id from, const entry_header& h) const;
  [[nodiscard]] storage::result<bool> take(node_id from, storage::file_system& files, const storage::lost_entry& lost);
  [[nodiscard]] std::optional<storage::error> give_up(const storage::lost_entry& lost, bool all_declined,
                                                      coro::time_point since) const;
  [[nodiscard]] bool enough_are_reached() const;

  [[nodiscard]] coro::task<storage::result<void>> receive(download wanted, const storage::snapshot_progress& progress);
  void take(node_id from, const wire::snapshot_chunk& c);
  [[nodiscard]] storage::result<void> write(node_id from, const wire::snapshot_chunk& c);
  void credit(node_id to, std::uint64_t number, std::uint64_t offset, wire::snapshot_status status,
              std::string text = {});

  const std::size_t members_;
  const fetch_timeouts timeouts_;
  coro::loop loop_;

  // The loop owns these while it is connected.
  wire::transport transport_;
  coro::event changed_{loop_};
  coro::task_group ticks_{loop_};
  std::optional<coro::time_point> connected_;
  std::map<node_id, member> up_;
  std::optional<std::pair<node_id, wire::entry_answer>> answer_;
  std::string why_; ///< why the members that were asked do not have the entry
  std::optional<download> download_;
  std::optional<snapshot_transfer> transfer_;
};

} // namespace quorumd::node
