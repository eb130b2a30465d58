#pragma once

#include "daemon/marks/mark.hpp"
#include "daemon/replication/delta.hpp"
#include "daemon/replication/link/cluster_end.hpp"
#include "daemon/replication/link/home_calendar.hpp"

#include <optional>
#include <string>

namespace quorumd::link {

/// A copy and its mark. Each write is a transaction that succeeds only if the mark is as this object last saw it.
/// Otherwise it throws start_over. So a write takes effect once, even if it is repeated or two links run.
class replica {
 public:
  /// The marks count the bytes that `line` moves.
  replica(cluster_end& target, const cluster_end& line, const home_calendar& calendar, const key_span& keys,
          const line_options& o);

  /// The time of the copy's cluster, which must have a majority.
  [[nodiscard]] coro::task<moment> time();
  /// Reads the mark. Refuses keys that have none.
  [[nodiscard]] coro::task<void> load();
  /// Empty before the first write of any link.
  [[nodiscard]] const std::optional<link::mark>& mark() const { return mark_; }
  /// Sets the home in all further marks.
  void set_home(std::string name, std::string id, kv::timeline_id timeline, std::uint64_t accepted_ms);
  /// Describes the same keys by another history of the home. The next write stores that, and load() undoes it.
  void rebase(link::mark m) {
    mark_ = std::move(m);
    is_rebased_ = true;
  }
  [[nodiscard]] bool is_rebased() const { return is_rebased_; }

  /// The copy has all shorter values that the home has written up to this revision. It saves a link at
  /// its limit from reading the same values for each attempt.
  [[nodiscard]] revision shortened() const { return is_rebased_ ? revision() : shortened_; }
  void set_shortened(revision at) { shortened_ = at; }

  /// The limits of the next transaction.
  [[nodiscard]] replication::delta_limits limits() const { return limits_.within(target_.bytes_a_call()); }
  /// After these changes the copy shows that revision of the home. `as_of` replaces the mark's, if it is given.
  [[nodiscard]] coro::task<void> write_whole(replication::delta changes, revision at, std::optional<moment> as_of);
  /// After these changes the copy is between two revisions.
  [[nodiscard]] coro::task<void> write_part(replication::delta changes, pass so_far);
  /// Stores that mark, as diverged.
  [[nodiscard]] coro::task<void> write_diverged(link::mark next);
  /// Whether the cluster has admitted a write since the last call, even if another link was faster.
  [[nodiscard]] bool take_written() { return std::exchange(written_, false); }
  /// Reads the copy as it is now. See cluster_end::read().
  [[nodiscard]] coro::task<page> read(client::range_read r);
  /// Nothing: the revision is compacted.
  [[nodiscard]] coro::task<std::optional<page>> read_past(client::range_read r) {
    return target_.read(r, keys_.prefix);
  }

 private:
  /// The present mark, for a write that takes the copy to that revision of the home.
  [[nodiscard]] link::mark next_mark(const replication::delta& changes, revision at) const;
  [[nodiscard]] coro::task<void> write(replication::delta changes, link::mark next);
  [[nodiscard]] kv::txn transaction(const replication::delta& changes, const std::string& next) const;
  void take_mark(const kv::range_reply& r);
  [[noreturn]] void learn_limits(const client::call_error& e, const replication::delta& changes);

  cluster_end& target_;
  const cluster_end& line_;
  const home_calendar& calendar_;
  const key_span& keys_;
  const std::string mark_key_;
  std::string home_;
  std::string home_id_;
  kv::timeline_id timeline_;
  std::uint64_t accepted_ms_ = 0;

  std::optional<std::string> text_;
  std::optional<link::mark> mark_;
  revision marked_at_;        ///< the copy's revision of the mark
  std::uint64_t counted_ = 0; ///< the line's bytes that a mark includes
  revision shortened_;
  bool written_ = false;
  bool is_rebased_ = false;

  replication::delta_limits limits_;
};

} // namespace quorumd::link
