#pragma once

#include <quorumd/v1/types.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace quorumd::library {

/// Tells the positions from before a restore from later ones. A v1::position is only a number, which both histories may
/// have, so this class remembers the positions that the client has returned. Each watcher is refused once, also if it
/// was between two calls during the restore.
class watch_positions {
 public:
  /// Call it before the other functions, with the numbers of client::restore_detector.
  void follow(std::uint64_t restores, std::int64_t highest_replaced);

  /// A list has read the keys up to just before this position.
  void listed(const v1::range& keys, std::int64_t next);
  /// A watch has returned `next`.
  void moved(const v1::range& keys, std::int64_t from, std::int64_t next);
  /// Whether the position may belong to a replaced history. The caller must then fail the watch.
  [[nodiscard]] bool take_stale(const v1::range& keys, std::int64_t from);

 private:
  using place = std::pair<std::size_t, std::int64_t>; ///< the hash of a range, and a revision
  using counts = std::map<place, std::size_t>;
  /// For each container. A forgotten position is judged like one that the user has computed.
  static constexpr std::size_t entries_max = 16'384;

  static void add(counts& to, const place& p);
  /// False if there is none.
  static bool take(counts& from, const place& p);

  counts current_; ///< with the number of watchers there
  counts stale_;
  counts listed_; ///< with the number of lists, each of which a watch may follow
  counts stale_listed_;
  std::set<std::size_t> told_; ///< the ranges that were refused since the last restore
  std::int64_t doubted_through_ = 0;
  std::uint64_t restores_ = 0;
};

} // namespace quorumd::library
