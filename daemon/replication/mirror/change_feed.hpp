#pragma once

#include "daemon/replication/mirror/key_span.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace quorumd::mirror {

[[nodiscard]] inline revision revision_of(std::int64_t of_etcd) {
  return revision(static_cast<std::uint64_t>(std::max<std::int64_t>(of_etcd, 0)));
}

/// Watches the source for an engine.
class change_feed {
 public:
  change_feed(key_span& source, std::int64_t after);

  /// Calls `take(changes, event)` for each event of one message, with the engine's changes of the event's revision.
  /// False: no message came in time. Throws start_over if the watch has ended.
  template <class Engine, class Take>
  [[nodiscard]] bool read(Engine& into, coro::duration timeout, Take take) {
    pb::WatchResponse r;
    if (!next(r, timeout)) return false;
    if (r.events().empty()) return true;
    const revision last = revision_of(r.events().rbegin()->kv().mod_revision());
    for (mvccpb::Event& e : *r.mutable_events()) take(into.changes_of(revision_of(e.kv().mod_revision())), e);
    into.received(r.fragment() ? last.prev() : last);
    unfinished_ = r.fragment() ? last : revision();
    return true;
  }
  /// The revision whose events may have come only in part; 0: none.
  [[nodiscard]] revision unfinished() const { return unfinished_; }

 private:
  [[nodiscard]] bool next(pb::WatchResponse& r, coro::duration timeout);

  key_span& source_;
  const std::int64_t after_;
  std::unique_ptr<grpc_line> line_;
  bool has_begun_ = false;
  revision unfinished_;
};

} // namespace quorumd::mirror
