#pragma once

#include "daemon/replication/mirror/key_span.hpp"

#include <cstdint>

namespace quorumd::mirror {

/// Knows the timeline of a mirror's source, and keeps one piece of work from reading two histories.
class source_history {
 public:
  explicit source_history(key_span& source)
      : source_(source) {}
  source_history(const source_history&) = delete;
  source_history& operator=(const source_history&) = delete;
  ~source_history();

  /// From now on, a call that was interrupted throws start_over unless the source still has all that it showed before.
  /// quorumd's timelines prove that. etcd has none, so any sign of a restart counts as a restore.
  void guard_calls();

  /// Asks for the present timeline. Make a linearizable read first.
  void refresh();
  /// False once the source has shown that it has none.
  [[nodiscard]] bool has_timelines() const { return has_timelines_; }
  /// As of the last question; 0: unknown.
  [[nodiscard]] std::uint64_t timeline() const { return timeline_; }
  /// Only quorumd can tell.
  [[nodiscard]] bool includes(std::uint64_t timeline, std::int64_t revision);

 private:
  [[nodiscard]] bool continues(remote::progress before);

  key_span& source_;
  bool has_timelines_ = true;
  std::uint64_t timeline_ = 0;
};

} // namespace quorumd::mirror
