#pragma once

#include "daemon/replication/mirror/lease_copy.hpp"
#include "daemon/replication/mirror/replica.hpp"
#include "daemon/replication/mirror/survey.hpp"

namespace quorumd::mirror {

/// Ends a mirror: gives the copy its leases and the order of its leased keys, verifies it, and marks it as ended. Until
/// then the copy has no leases, so that a pause of the mirror cannot end them.
///
/// The mark says `switching` and keeps moving meanwhile, so other mirrors wait.
class switchover {
 public:
  /// `is_one_cluster`: both sides have the same leases.
  switchover(const plan& p, key_span& source, replica& copy, bool is_one_cluster);

  /// The mark must say `following`. Returns false if the source has changed, and the copy is still as it was. Throws
  /// start_over if either side changes later.
  [[nodiscard]] bool run();

 private:
  void claim();
  void give_up();
  void pulse();
  [[nodiscard]] survey compare();
  [[nodiscard]] bool source_has_changed();
  [[noreturn]] void repeat(const std::string& why) const;
  void restore_order(const survey& found);
  void move_leases(const survey& found, lease_times leases);
  void end(const survey& found, const lease_times& leases);

  const plan& plan_;
  key_span& source_;
  replica& copy_;
  const bool is_one_cluster_;
  lease_copy leases_;
  coro::time_point pulsed_;

  // The last comparison.
  std::int64_t compared_at_ = 0;    ///< a revision of the target
  std::uint64_t interruptions_ = 0; ///< the source's count before it

  // The source had not changed at this revision and time.
  std::int64_t source_revision_ = 0;
  std::uint64_t unix_ms_ = 0;
};

} // namespace quorumd::mirror
