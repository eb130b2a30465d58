#pragma once

#include "daemon/replication/mirror/key_span.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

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
    last_ = last;
    return true;
  }
  /// The revision whose events may have come only in part; 0: none.
  [[nodiscard]] revision unfinished() const { return unfinished_; }

  /// Whether a new leader may have made some of the events. The reader then asks for the source's timeline before it
  /// stores them, because a checkpoint that names the earlier timeline looks like one from before a restore.
  [[nodiscard]] bool needs_timeline() const { return questions_left_ != 0 && last_ > answered_at_; }
  /// The answer came after a linearizable read, which showed this revision.
  void note_timeline(revision at) {
    answered_at_ = at;
    --questions_left_;
  }

 private:
  [[nodiscard]] bool next(pb::WatchResponse& r, coro::duration timeout);

  key_span& source_;
  const std::int64_t after_;
  std::unique_ptr<grpc_line> line_;
  bool has_begun_ = false;
  revision unfinished_;
  revision last_; ///< the revision of the last event
  std::optional<std::uint64_t> term_;
  /// A new term takes two. At the first, the leader may have made no revision yet.
  int questions_left_ = 0;
  revision answered_at_;
};

} // namespace quorumd::mirror
