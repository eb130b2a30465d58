#pragma once

#include "daemon/replication/link/home_calendar.hpp"
#include "daemon/replication/link/replica.hpp"
#include "daemon/replication/link/source.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::link {

/// Decides whether a copy may follow a home. It may if the mark is in the home's past, if the home once had exactly
/// the copy's keys, or if an operator has accepted the loss. A home without timelines is known by its id, and is
/// compared with the copy after each restart.
class lineage {
 public:
  /// `is_read`: the centre is the home.
  lineage(source& home, replica& copy, home_calendar& calendar, const key_span& keys, bool is_read)
      : home_(home)
      , copy_(copy)
      , calendar_(calendar)
      , keys_(keys)
      , is_read_(is_read) {}

  /// Call it with each look at mark::reached(), before anything is written to the copy. Throws `trouble` if the link
  /// must stop. True: it has rebased the mark, so resume from there. The copy's cluster was asked for its
  /// time at `asked`, and told `copy_time`.
  [[nodiscard]] coro::task<bool> judge(source::sighting seen, moment copy_time, coro::boot_point asked);
  /// The copy's cluster is another one than before, so the copy may have been changed.
  void doubt() { needs_proof_ = doubts_parts_ = true; }

 private:
  /// The first look over one connection since the copy's keys last changed.
  struct first_look {
    std::uint64_t connection = 0;
    kv::history_point changed; ///< the mark's
    revision latest;           ///< the home's later revisions are younger than the copy
  };

  /// Reads the home's acceptance and time.
  [[nodiscard]] coro::task<void> refresh();
  [[nodiscard]] bool is_postdated() const;
  [[nodiscard]] bool may_succeed(const mark& m, const source::sighting& seen) const;
  [[nodiscard]] bool continues(const mark& m, const source::sighting& seen) const;
  [[nodiscard]] bool is_accepted(const mark& m, const source::sighting& seen) const;
  /// Finds the copy's place in another history, or stops the link.
  [[nodiscard]] coro::task<void> rebase(mark m, source::sighting seen);
  /// A point of the home's history at which it had the keys of the copy. Its revision is 0 if none is found.
  [[nodiscard]] coro::task<kv::history_point> find_equal(mark m, source::sighting seen);
  /// Stops the link if the copy is not what its mark says.
  [[nodiscard]] coro::task<void> prove(mark m, bool is_own_past);
  /// Whether the home's keys below `end` equal the copy's below `copy_end`. Nothing: a revision is compacted.
  [[nodiscard]] coro::task<std::optional<bool>> compare(std::string end, revision of_home, std::string copy_end,
                                                        revision of_copy = {});
  [[nodiscard]] coro::task<void> give_up(mark m);

  source& home_;
  replica& copy_;
  home_calendar& calendar_;
  const key_span& keys_;
  const bool is_read_;
  acceptance accepted_;
  std::uint64_t checks_to_refresh_ = 0;
  first_look first_look_;
  std::optional<std::chrono::milliseconds> copy_age_; ///< by the clocks of its own cluster, at `aged_at_`
  coro::boot_point aged_at_;
  bool needs_proof_ = false;
  bool doubts_parts_ = false;
  std::uint64_t failed_searches_ = 0; ///< in a row
};

} // namespace quorumd::link
