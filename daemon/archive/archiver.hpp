#pragma once

#include "coro/entropy.hpp"
#include "coro/task_group.hpp"
#include "daemon/archive/history_folder.hpp"
#include "daemon/archive/log_tail.hpp"
#include "daemon/client/client.hpp"

#include <chrono>
#include <map>

namespace quorumd::archive {

struct archiver_options {
  std::chrono::milliseconds interval = std::chrono::seconds(5);
  std::optional<std::chrono::milliseconds> snapshot_every{};   ///< nothing: 6 hours, or 10 minutes for HotStuff
  std::chrono::milliseconds keep = std::chrono::days(7);       ///< 0: for ever
  std::chrono::milliseconds timeout = std::chrono::seconds(5); ///< for each request to the cluster
  age_keys recipients{};
};

/// Copies a cluster's log and snapshots to a store. One task follows the log; another takes snapshots and applies the
/// retention, so neither delays the log. It needs no lock and no local state. Belongs to the client's loop.
class archiver {
 public:
  /// Takes the next bytes of a backup file.
  using backup_sink = std::function<coro::task<result<>>(std::string_view)>;

  /// They all outlive the archiver.
  struct dependencies {
    coro::loop& loop;
    coro::entropy& entropy;
    client::client& cluster;
    object_store& store;
    /// Fetches a backup with everything that was acknowledged before the call.
    std::function<coro::task<result<>>(backup_sink)> download;
    std::function<void(const std::string&)> report;
  };

  archiver(dependencies d, archiver_options o)
      : with_(std::move(d))
      , options_(std::move(o))
      , reader_(with_.entropy.next())
      , next_round_(with_.loop.timers())
      , tasks_(with_.loop) {}

  /// Runs until stop(), and returns the outcome of a last round. It fails earlier only if the cluster refuses it from
  /// the start.
  [[nodiscard]] coro::task<result<>> run();
  void stop();
  /// The newest time that can be restored; 0: none is known.
  [[nodiscard]] std::uint64_t archived_ms() const { return archived_ms_; }

 private:
  /// The chain that the archiver extends. A gap replaces it, while a snapshot for the old one may still be in flight.
  struct branch {
    history_folder folder;
    log_tail tail;
    bool has_log = true;
    std::optional<object_name> base{}; ///< the newest snapshot that leads to the tail
    std::optional<object_name> unsealed{};
    std::optional<object_name> end{}; ///< to be stored before another chain replaces the head
    std::uint64_t recipients = 0;     ///< see head
    std::uint64_t snapshot_bytes = 0;
    std::uint64_t logged_bytes = 0; ///< since that snapshot
    std::uint64_t setbacks = 0;     ///< before that snapshot. A replay to a time cannot cross one
    head at_snapshot{};             ///< when its last snapshot began
    head written{};
    std::uint64_t others_ms = 0; ///< the time of another archiver's head, which this one has left in place
    coro::time_point review_at{};
    std::uint64_t connections = 0;     ///< the client's count at the last reply
    std::optional<log_tail> trusted{}; ///< the tail before a new connection, until check_head() has passed

    void end_here() { end = {.at_ms = tail.stored().at_ms, .from = tail.stored().point, .is = object_name::kind::end}; }
  };

  using history = std::pair<history_folder, std::optional<head>>;

  [[nodiscard]] coro::task<result<client::log_reply>> ask(client::log_request r);
  [[nodiscard]] coro::task<void> follow();
  [[nodiscard]] coro::task<result<>> round();
  [[nodiscard]] coro::task<result<bool>> has_lost(head end);
  [[nodiscard]] coro::task<result<bool>> give_up_if_lost(history_folder folder, head end, const branch* own);
  [[nodiscard]] coro::task<result<>> check_head(branch* b);
  [[nodiscard]] coro::task<result<history>> find_history(client::log_reply now, coro::time_point asked_at);
  [[nodiscard]] coro::task<result<>> attach();
  [[nodiscard]] coro::task<result<>> gather(branch* b);
  [[nodiscard]] coro::task<result<>> store_piece(branch* b);
  [[nodiscard]] coro::task<result<>> seal(branch* b);
  [[nodiscard]] coro::task<result<>> store_head(branch* b, bool is_behind);
  [[nodiscard]] coro::task<void> look_after();
  [[nodiscard]] coro::task<result<>> review(branch* b);
  [[nodiscard]] coro::task<result<>> store_snapshot(branch* b);
  [[nodiscard]] bool is_snapshot_due(const branch& b) const;
  [[nodiscard]] std::string why_broken(const branch& b, const client::log_reply& r) const;
  [[nodiscard]] point_id draw_id() const { return point_id(with_.entropy.next()); }
  void tell(const std::string& work, const result<>& outcome);

  const dependencies with_;
  const archiver_options options_;
  const std::uint64_t reader_;
  coro::timers::alarm next_round_;
  coro::time_point undated_at_; ///< when it last read an undated command
  coro::task_group tasks_;
  std::shared_ptr<branch> branch_;
  std::string gap_;              ///< why the branch cannot continue; empty if it can
  std::uint64_t started_ms_ = 0; ///< the time in the first reply
  std::uint64_t cluster_ms_ = 0; ///< the latest time by the last reply
  std::uint64_t archived_ms_ = 0;
  std::uint64_t reported_ms_ = 0;                   ///< a member knows this archived_ms_
  std::map<std::string, coro::time_point> failing_; ///< when to report the work's failure again
  result<> outcome_;
  bool knows_time_ = false; ///< by the last reply
  bool is_stopping_ = false;
};

} // namespace quorumd::archive
