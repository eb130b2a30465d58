#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/record.hpp"
#include "daemon/kv/version.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

namespace quorumd::kv {

/// The estimated memory of a key; of an older version and the change that superseded it; and of a change that
/// superseded nothing. Keys and values are counted in addition. The quota depends on these numbers on every member, so
/// they stay when the layout in memory changes.
inline constexpr std::uint64_t record_overhead = 144;
inline constexpr std::uint64_t version_overhead = 96;
inline constexpr std::uint64_t change_overhead = 32;

/// The sums of the hashes and of the memory that changes made unreachable for reads from their revisions on. A change
/// supersedes the version before it. A deletion also supersedes its own tombstone.
struct superseded {
  std::uint64_t hash = 0;
  std::uint64_t bytes = 0;

  /// For one change of the key, from `before` to `next`. The hash of `next` matters only if it is a tombstone.
  [[nodiscard]] static superseded by(std::string_view key, const version& before, const version& next,
                                     std::uint64_t next_hash);
  /// The same for the deletion of a version with a value of that size.
  [[nodiscard]] static superseded by_deletion(std::string_view key, std::size_t value_bytes, deletion_hashes h) {
    return {h.deleted + h.tombstone, value_bytes + version_overhead + key.size() + record_overhead};
  }
  friend superseded operator+(superseded a, superseded b) { return {a.hash + b.hash, a.bytes + b.bytes}; }
  friend superseded operator-(superseded a, superseded b) { return {a.hash - b.hash, a.bytes - b.bytes}; }
  friend bool operator==(const superseded&, const superseded&) = default;
};

/// The changes of a store's keys, in order, numbered from the oldest that is kept. A change takes nine bytes: revisions
/// and sums are stored only for each 64th one. The sums in between are computed from the records. So a function that
/// is given a change needs the versions of this change and of all later ones, and the versions that they superseded.
class change_log {
 public:
  [[nodiscard]] std::size_t size() const { return records_.size(); }
  [[nodiscard]] bool empty() const { return records_.empty(); }
  [[nodiscard]] record& of(std::size_t i) const { return *records_[i]; }
  [[nodiscard]] revision at(std::size_t i) const;
  /// The first change at or above the revision; size() if there is none. Recent ones are found fastest.
  [[nodiscard]] std::size_t first_from(revision r) const;

  /// The sums over all changes, including those that were removed from the front.
  [[nodiscard]] const superseded& total() const { return total_; }
  /// Likewise, but without the changes from `i` on.
  [[nodiscard]] superseded total_before(std::size_t i) const;
  /// The change with which the total reached so many bytes. It must be in the log.
  [[nodiscard]] std::size_t reaching(std::uint64_t bytes) const;
  /// The sum of the hashes of the versions that the changes from `i` on wrote.
  [[nodiscard]] std::uint64_t written_from(std::size_t i) const;

  /// Notes a change of the record, which wrote a version with that hash. Its revision must not be below the last one's.
  void push_back(revision when, record& r, superseded s, std::uint64_t hash);
  /// Adds a change to the total only. The log must be empty.
  void count(superseded s) { total_ = total_ + s; }
  /// Call it before the record loses the change's version.
  void pop_back();
  void pop_front();
  /// The change that made this version of `from` is now one of `to`. The log need not have that change.
  void replace(const record& from, const version& made, record& to);

 private:
  static constexpr std::size_t run_changes = 64;

  /// Revisions that have no change, for example because a restore raised the revision.
  struct gap {
    std::size_t slot; ///< the slot of the change after them
    std::uint64_t revisions;
  };
  /// Consecutive changes. All runs but the last are full.
  struct run {
    revision first;
    std::uint64_t steps = 0; ///< one bit for each slot: its revision is above that of the slot before
    superseded before;
    std::uint64_t written_before = 0;
    std::vector<gap> gaps;
  };

  [[nodiscard]] const version& made_by(std::size_t i) const { return of(i)[of(i).up_to(at(i)) - 1]; }
  [[nodiscard]] superseded own(std::size_t i) const;
  [[nodiscard]] std::uint64_t written_by(std::size_t i) const;
  /// The first change after the run.
  [[nodiscard]] std::size_t end_of(std::size_t number) const;

  std::deque<record*> records_;
  std::deque<run> runs_;
  std::size_t removed_ = 0; ///< slots at the beginning of the first run
  revision newest_;         ///< the last change's
  superseded total_;
  std::uint64_t written_ = 0; ///< the sum of the hashes of all versions that were written
};

} // namespace quorumd::kv
