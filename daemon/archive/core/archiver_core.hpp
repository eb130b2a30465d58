#pragma once

#include "daemon/archive/core/log_follower.hpp"
#include "daemon/archive/core/snapshot_keeper.hpp"

namespace quorumd::archive {

/// All decisions of an archiver, without I/O or a clock. Its driver runs two lanes side by side, so that a snapshot
/// never delays the log. Each lane has one action in flight, and step() exchanges its outcome for the next action.
/// After each call, the driver prints take_reports() and moves the end of an act::await_round to next_round_at().
///
/// tests/daemon/archive/transcripts shows its behaviour.
class archiver_core {
 public:
  enum class lane : std::uint8_t { log, snapshots };

  /// `ids` names the objects, and outlives the core.
  archiver_core(archiver_options o, coro::entropy& ids)
      : context_{std::move(o), ids} {}
  archiver_core(const archiver_core&) = delete;
  archiver_core& operator=(const archiver_core&) = delete;

  /// The first call for each lane takes an empty answer. No call follows an act::finish of either lane.
  [[nodiscard]] action step(lane l, result<answer> outcome, coro::time_point now, std::uint64_t calendar_ms) {
    context_.now = now;
    return l == lane::log ? follower_.step(std::move(outcome)) : keeper_.step(std::move(outcome), calendar_ms);
  }
  /// The log's lane finishes after one more round.
  void stop(coro::time_point now) {
    context_.now = now;
    follower_.stop();
  }

  [[nodiscard]] std::vector<std::string> take_reports() { return context_.reports.take_lines(); }
  [[nodiscard]] coro::time_point next_round_at() const { return context_.next_round_at; }
  /// The newest time that can be restored; 0: none is known.
  [[nodiscard]] std::uint64_t archived_ms() const { return context_.archived_ms; }
  [[nodiscard]] const archiver_options& options() const { return context_.options; }

 private:
  archiver_context context_;
  log_follower follower_{context_};
  snapshot_keeper keeper_{context_};
};

} // namespace quorumd::archive
