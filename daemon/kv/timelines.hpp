#pragma once

#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::kv {

/// Random, so no two histories share one after they have parted. 0: unknown, because an earlier version was leading.
using timeline_id = strong_u64<struct timeline_tag>;

/// The revisions that one leader made.
struct timeline {
  timeline_id id;
  revision first;

  friend bool operator==(const timeline&, const timeline&) = default;
};

/// Names one state in all clusters: a revision of that timeline, or of the history before it.
struct history_point {
  timeline_id timeline{};
  revision at{};

  friend bool operator==(const history_point&, const history_point&) = default;
};

/// Says whether a history_point is in a store's past.
struct ancestry {
  enum class verdict : std::uint8_t {
    unknown = 0, ///< an earlier version made the point, or the store's revision of that number
    own = 1,
    forked = 2,  ///< the store has left the point's timeline before the point
    foreign = 3, ///< the store never had the point's timeline, or has dropped it from a full table
  };
  verdict is = verdict::unknown;
  /// The store's last revision of the point's timeline. If that is absent: the last one before its last timeline.
  revision fork{};
  timeline_id present{}; ///< it names the store's current revision
};

/// The identity of a store's history, like PostgreSQL's timelines. A restored cluster uses revisions a second time, but
/// in another timeline. Compaction spares the table. Earlier versions drop it, so it decides no command and is in no
/// hash: members may know more or less of it, but never contradict each other.
class timelines {
 public:
  static constexpr std::size_t size_max = 1024;

  timelines() = default;
  /// The list is sound.
  explicit timelines(std::vector<timeline> list)
      : list_(std::move(list)) {}
  [[nodiscard]] static bool is_sound(std::span<const timeline> list, revision current);

  /// The revisions after `current` belong to that timeline. It replaces a timeline without revisions, so elections
  /// alone do not fill the table.
  void begin(timeline_id id, revision current);
  /// Drops the timelines that began at a later revision of the store.
  void cut_after(revision last);

  /// Another history has replaced the one up to `current`. No earlier point is in the store's past any more.
  void replace_past(revision current) { list_ = {{{}, revision(2)}, {newest(), current.next()}}; }

  /// Oldest first.
  [[nodiscard]] const std::vector<timeline>& all() const { return list_; }
  [[nodiscard]] timeline_id newest() const { return list_.empty() ? timeline_id() : list_.back().id; }
  [[nodiscard]] bool contains(timeline_id id) const;
  /// The timeline that made the revision. If that is unknown, one that begins right after it.
  [[nodiscard]] timeline_id of(revision r) const { return naming(r).id; }
  [[nodiscard]] ancestry trace(history_point p, revision current) const;

 private:
  [[nodiscard]] timeline naming(revision r) const;

  std::vector<timeline> list_;
};

} // namespace quorumd::kv
