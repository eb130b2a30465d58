#pragma once

#include "daemon/replication/mirror/key_span.hpp"
#include "daemon/replication/standby/verifier.hpp"

#include <cstdint>
#include <optional>

namespace quorumd::standby {

/// The source's state, seen from the standby's revision.
struct sighting {
  enum class reach : std::uint8_t { readable, compacted, future };

  reach position = reach::readable;
  revision latest{};
  std::uint64_t term = 0;
  std::optional<std::uint64_t> applied{};             ///< its index, if the user may ask
  std::optional<mirror::pb::HistoryAnswer> history{}; ///< only quorumd has one
  bool has_alarms = false;

  [[nodiscard]] bool is_standby() const { return history && history->is_standby(); }
};

/// Decides whether the standby is in its source's past. A source that was restored from a backup may have the same id,
/// and uses its revisions a second time.
///
/// quorumd's timelines tell it exactly. etcd has none, so its term and index must not have gone back, and its keys must
/// not contradict the standby's.
class lineage {
 public:
  lineage(mirror::key_span& source, standby_client& target, verifier& keys)
      : source_(source)
      , target_(target)
      , keys_(keys) {}

  /// Accepts only the cluster in the checkpoint, if that has one.
  void expect_known_source();
  /// All endpoints lead to another cluster. That may be the restored source, so judge() gets to see it. Throws a
  /// failure while a fence may stand.
  void consider_successor();

  /// Includes every write that was acknowledged before the call. Throws a failure if the endpoints lead to a cluster
  /// that cannot be the source. All later connections must lead to the same one.
  [[nodiscard]] sighting look();
  /// Throws `stopped` unless a whole standby is in the past of that source. False: it must copy again.
  [[nodiscard]] bool judge(const sighting& seen);
  /// Keeps the signs of this source in the checkpoint. It must have been judged since its last interruption.
  void note(const sighting& seen);
  /// The source's compacted revision, if that is above the standby's. It is at most the standby's current one.
  [[nodiscard]] std::optional<revision> new_compaction();

 private:
  [[nodiscard]] sighting::reach reach_of(revision r);
  void admit(mirror::cluster_identity found, bool is_standby);
  [[nodiscard]] const char* doubt_about(const sighting& seen);

  mirror::key_span& source_;
  standby_client& target_;
  verifier& keys_;
  std::optional<std::uint64_t> applied_before_; ///< at the previous note()
  std::uint64_t interruptions_ = 0;             ///< likewise
};

} // namespace quorumd::standby
