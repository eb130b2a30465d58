#pragma once

#include "daemon/replication/mirror/key_span.hpp"
#include "daemon/replication/standby/lease_table.hpp"
#include "daemon/replication/standby/source_changes.hpp"

#include <vector>

namespace quorumd::standby {

/// Turns the source's pages and events into steps.
///
/// The copy goes on beside the events: each page is read at the standby's revision of that moment, and only the events
/// of copied keys apply. So the source may compact while a copy of any length runs.
class standby_keys {
 public:
  standby_keys(mirror::remote& source, standby_client& target, lease_table& leases)
      : source_(source)
      , target_(target)
      , leases_(leases) {}

  /// Drops the staged parts of any earlier replicator.
  void resume();
  /// Whether a revision is staged in part. No page may be copied meanwhile.
  [[nodiscard]] bool is_staging() const { return bool(staged_at_); }

  /// Throws an obstacle if a new copy would exceed the standby's quota, or its limit of a request. It reads all keys.
  void check_room();
  void copy_page();
  /// Applies the revisions up to `through`. The first one may be the rest of the staged revision.
  void apply(const source_changes& changes, revision through);
  /// Keeps a part of the next revision, which is `at`.
  void stage(const source_changes& part, revision at);

 private:
  void check_size(const mvccpb::KeyValue& pair);
  [[nodiscard]] std::vector<kv::source_record> copied_part(const source_changes& changes) const;
  void stage(const std::vector<kv::source_record>& records);
  /// The latest put is the first one that a restored source lacks.
  void note_anchor(const std::vector<kv::source_record>& records);

  mirror::remote& source_;
  standby_client& target_;
  lease_table& leases_;
  std::optional<mirror::page_reader> pages_; ///< while it copies
  revision staged_at_;
  revision anchored_at_;
  bool has_parts_ = false; ///< while it copies, a staged revision may have no event of a copied key
};

} // namespace quorumd::standby
