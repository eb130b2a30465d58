#pragma once

#include "daemon/archive/format.hpp"

#include <map>
#include <optional>
#include <vector>

namespace quorumd::archive {

/// As a time: the end of the archive.
inline constexpr std::uint64_t latest = UINT64_MAX;
/// Only the newest intents count. There are several, because the times of two archivers order them only roughly.
inline constexpr std::size_t intents_max = 4;

/// Whole seconds, both inclusive.
struct time_range {
  std::uint64_t from_ms = 0;
  std::uint64_t until_ms = 0;

  friend auto operator<=>(const time_range&, const time_range&) = default;
};

/// A snapshot, and the pieces to replay on it.
struct chain {
  object_name snapshot;
  std::vector<object_name> pieces{};
  std::uint64_t complete_ms = 0; ///< it has all writes that were acknowledged before this time
};

/// Knows by the names of a history's objects which times can be restored. Pieces form trees: a second archiver or a
/// repeated upload adds a branch, and each branch is a copy of the same log. Does no I/O.
class chains {
 public:
  struct base {
    object_name snapshot;
    object_name seal;
  };

  chains(std::vector<object_name> all, std::optional<head> end);

  /// Ascending by their seals' times.
  [[nodiscard]] const std::vector<base>& bases() const { return bases_; }
  [[nodiscard]] std::size_t pieces() const { return pieces_.size(); }
  /// The newest time at which a branch ends.
  [[nodiscard]] std::uint64_t end_ms() const { return end_ms_; }
  [[nodiscard]] std::vector<time_range> ranges() const;
  /// The times that the archive's objects span, but that cannot be restored. Names do not tell the cause: a lost piece
  /// looks like a pause of the archiver, and a lost oldest snapshot like a removal that was interrupted before the
  /// seal.
  [[nodiscard]] std::vector<time_range> gaps() const;
  /// The shortest retention that leaves all these snapshots.
  [[nodiscard]] std::chrono::milliseconds kept() const;
  /// The snapshots that have a seal, and the pieces.
  [[nodiscard]] std::vector<object_name> contents() const;
  /// The newest second up to that time that can be restored.
  [[nodiscard]] std::optional<std::uint64_t> last_good(std::uint64_t at_ms) const;
  /// The chain with the newest snapshot that reaches the time.
  [[nodiscard]] std::optional<chain> chain_to(std::uint64_t at_ms) const;
  [[nodiscard]] const std::optional<head>& stored_head() const { return head_; }
  /// The head's point, and then the ends of the few newest branches that have a snapshot.
  [[nodiscard]] std::vector<point_id> branch_ends() const;
  [[nodiscard]] std::optional<chain> chain_to(point_id end) const;
  /// The nearest snapshot from which the pieces lead to the point; null if there is none.
  [[nodiscard]] const base* base_of(point_id point) const;
  /// The objects that no time from the cutoff on needs, nor an archiver at that point. Oldest first.
  [[nodiscard]] std::vector<object_name> expired(std::uint64_t cutoff_ms, point_id own) const;
  /// The object is damaged.
  void exclude(const object_name& o);

 private:
  static constexpr std::uint32_t none = UINT32_MAX;

  void index();
  [[nodiscard]] std::uint32_t ending_at(point_id point) const;
  [[nodiscard]] std::uint32_t best_from(point_id point, std::uint64_t at_ms = latest) const;
  [[nodiscard]] std::uint64_t current_ms(point_id point) const;
  [[nodiscard]] std::uint64_t reach_ms(point_id point, std::uint64_t begun_ms) const;
  [[nodiscard]] time_range range_of(const base& b) const;
  [[nodiscard]] std::uint64_t reach_ms(const base& b) const { return reach_ms(b.snapshot.from, b.snapshot.at_ms); }
  [[nodiscard]] const base* base_at(point_id point, std::uint64_t sealed_ms_max) const;

  std::optional<head> head_;
  std::uint64_t end_ms_ = 0;
  std::map<point_id, std::uint64_t> ends_; ///< the latest for each point
  std::vector<base> bases_;
  std::vector<object_name> strays_;     ///< ends, snapshots without seals, and the reverse
  std::vector<object_name> intents_;    ///< ascending by time
  std::vector<object_name> pieces_;     ///< ascending by time, so each comes after its parent
  std::vector<std::uint64_t> reach_ms_; ///< for each piece: the newest time at which a branch from it ends
  // Positions in pieces_, and in bases_.
  std::vector<std::uint32_t> by_id_;
  std::vector<std::uint32_t> by_from_;
  std::multimap<point_id, std::size_t> bases_by_point_;
};

} // namespace quorumd::archive
