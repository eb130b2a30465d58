#pragma once

#include "daemon/link/replica.hpp"
#include "daemon/link/source.hpp"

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
  lineage(source& home, replica& copy, const key_span& keys, bool is_read)
      : home_(home)
      , copy_(copy)
      , keys_(keys)
      , is_read_(is_read) {}

  /// Call it with each look at mark::reached(), before anything is written to the copy. Throws `trouble` if the link
  /// must stop. True: it has rebased the mark, so resume from there.
  [[nodiscard]] coro::task<bool> judge(source::sighting seen);
  /// The copy's cluster is another one than before, so the copy may have been changed.
  void doubt() { needs_proof_ = doubts_parts_ = true; }

 private:
  [[nodiscard]] bool may_succeed(const mark& m, const source::sighting& seen) const;
  [[nodiscard]] bool continues(const mark& m, const source::sighting& seen) const;
  [[nodiscard]] bool is_accepted(const mark& m, const source::sighting& seen) const;
  /// Finds the copy's place in another history, or stops the link.
  [[nodiscard]] coro::task<void> rebase(mark m, source::sighting seen);
  /// A point of the home's history at which it had the keys of the copy. Its revision is 0 if none is found.
  [[nodiscard]] coro::task<kv::history_point> find_equal(mark m, source::sighting seen);
  /// Stops the link if the copy is not what its mark says.
  [[nodiscard]] coro::task<void> prove(mark m);
  /// Whether the home's keys below `end` equal the copy's below `copy_end`. Nothing: a revision is compacted.
  [[nodiscard]] coro::task<std::optional<bool>> compare(std::string end, revision of_home, std::string copy_end,
                                                        revision of_copy = {});
  [[nodiscard]] coro::task<void> give_up(mark m);

  source& home_;
  replica& copy_;
  const key_span& keys_;
  const bool is_read_;
  acceptance accepted_;
  bool knows_accepted_ = false; ///< it was read in the home's present timeline
  bool needs_proof_ = false;
  bool doubts_parts_ = false;
  std::uint64_t failed_searches_ = 0; ///< in a row
};

} // namespace quorumd::link
