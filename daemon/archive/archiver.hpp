#pragma once

#include "coro/task_group.hpp"
#include "daemon/archive/core/archiver_core.hpp"
#include "daemon/archive/history_folder.hpp"
#include "daemon/client/client.hpp"

namespace quorumd::archive {

/// Copies a cluster's log and snapshots to a store. It does the I/O that archiver_core asks for, and decides nothing.
/// It needs no lock and no local state. Belongs to the client's loop.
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
      , core_(std::move(o), with_.entropy)
      , next_round_(with_.loop.timers())
      , tasks_(with_.loop) {}

  /// Runs until stop(), and returns the outcome of a last round. It fails earlier only if the cluster refuses it from
  /// the start, or if its options would weaken the archive.
  [[nodiscard]] coro::task<result<>> run();
  void stop();
  /// The newest time that can be restored; 0: none is known.
  [[nodiscard]] std::uint64_t archived_ms() const { return core_.archived_ms(); }

 private:
  using performance = coro::task<result<answer>>;

  [[nodiscard]] coro::task<void> drive(archiver_core::lane l);
  [[nodiscard]] history_folder folder(std::string history) const { return {with_.store, std::move(history)}; }
  [[nodiscard]] performance perform(act::ask a);
  [[nodiscard]] performance perform(act::list_histories a);
  [[nodiscard]] performance perform(act::read_head a);
  [[nodiscard]] performance perform(act::read_policy a);
  [[nodiscard]] performance perform(act::read_intents a);
  [[nodiscard]] performance perform(act::read_chains a);
  [[nodiscard]] performance perform(act::write_object a);
  [[nodiscard]] performance perform(act::write_piece a);
  [[nodiscard]] performance perform(act::write_snapshot a);
  [[nodiscard]] performance perform(act::prune a);
  [[nodiscard]] performance perform(act::await_round a);
  [[nodiscard]] performance perform(act::pause a);
  [[nodiscard]] performance perform(act::finish a);

  const dependencies with_;
  archiver_core core_;
  coro::timers::alarm next_round_;
  coro::task_group tasks_;
  std::optional<result<>> outcome_; ///< once a lane has finished
};

} // namespace quorumd::archive
