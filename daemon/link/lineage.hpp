#pragma once

#include "daemon/link/replica.hpp"
#include "daemon/link/source.hpp"

#include <string>

namespace quorumd::link {

/// Decides whether a home is the one that a copy came from, with all its writes. Its functions throw `trouble` if not.
///
/// A wiped or restored home has another id. A home whose disk was put back has its old id, and may pass the mark's
/// revision during a cut. So after each restart, the copy is compared with the home at the mark. That fails if the home
/// has compacted the revision. So a site of one member also notes its revision when its link starts.
class lineage {
 public:
  /// `own` is the home if that is this site, and otherwise null.
  lineage(source& home, replica& copy, const key_span& keys, cluster_end* own);

  /// Call it before each check, also during a cut. It writes the note once.
  [[nodiscard]] coro::task<void> note_start();
  /// Call it with each look at the home, before anything is written to the copy.
  [[nodiscard]] coro::task<void> judge(source::sighting seen);
  /// The copy's cluster is another one than before, so the copy may have been changed.
  void doubt() { needs_proof_ = doubts_parts_ = true; }
  /// Whether the copy must be compared before it counts as whole again.
  [[nodiscard]] bool needs_proof() const { return needs_proof_; }
  /// Compares the copy with that revision of the home, unless it is compacted.
  [[nodiscard]] coro::task<void> prove(revision shown);

 private:
  /// A copy that is not whole is compared as far as it can be, before a further part deletes what the home has lost.
  [[nodiscard]] coro::task<void> prove_parts(mark m);
  /// Gives up if the keys below `end` differ. False: one of the revisions is compacted.
  [[nodiscard]] coro::task<bool> compare(std::string end, revision of_home, revision of_copy);
  [[nodiscard]] coro::task<void> give_up();

  source& home_;
  replica& copy_;
  const key_span& keys_;
  cluster_end* const own_;
  /// Its create revision is that of the first start after which no link has compared the mark.
  const std::string note_key_;
  bool has_noted_ = false;
  bool may_have_note_ = true;
  bool needs_proof_ = false;
  bool doubts_parts_ = false;
};

} // namespace quorumd::link
