#pragma once

#include "daemon/archive/core/branch.hpp"
#include "daemon/archive/core/policy_guard.hpp"
#include "daemon/archive/core/reporter.hpp"

#include <memory>

namespace quorumd::archive {

/// The two state machines of an archiver share this state.
struct archiver_context {
  const archiver_options options;
  coro::entropy& ids;
  cluster_time time{std::max<coro::duration>(std::chrono::seconds(2), 2 * options.interval)};
  policy_guard guard{options};
  reporter reports{};
  /// Null before the first attachment. A gap replaces it, while a snapshot for the old one may still be in flight.
  std::shared_ptr<branch> current{};
  std::uint64_t archived_ms = 0; ///< the newest time that can be restored; 0: none is known
  coro::time_point next_round_at{};
  coro::time_point now{}; ///< the time of the present step

  void tell(duty work, const result<>& outcome) { reports.tell(work, outcome, now, archived_ms); }
};

} // namespace quorumd::archive
