#include "daemon/replication/mirror/source_history.hpp"

#include "daemon/replication/mirror/change_feed.hpp"

#include <chrono>

namespace quorumd::mirror {

void source_history::guard_calls() {
  source_.cluster().after_interruption([this](remote::progress before) {
    if (!continues(before)) throw start_over{.must_verify = true};
  });
}

source_history::~source_history() {
  source_.cluster().after_interruption({});
}

void source_history::refresh() {
  if (has_timelines_) (void)includes(0, 0);
}

bool source_history::includes(std::uint64_t timeline, std::int64_t revision) {
  const auto status = status_of(source_.cluster(), {kv::timeline_id(timeline), revision_of(revision)});
  has_timelines_ = status && status->has_quorumd_history();
  timeline_ = has_timelines_ ? status->quorumd_history().timeline() : 0;
  return has_timelines_ && status->quorumd_history().has_point();
}

/// An election can cause a false alarm, which costs only the work under way.
bool source_history::continues(remote::progress before) {
  const std::int64_t latest = source_.revision();
  if (timeline_ != 0) return includes(timeline_, before.revision);
  // A restored etcd can reach the same term and revision, but its restore takes time.
  constexpr auto silence_max = std::chrono::seconds(1);
  const remote::progress after = source_.cluster().shown();
  return after.answered - before.answered < silence_max && latest >= before.revision && after.term == before.term;
}

} // namespace quorumd::mirror
