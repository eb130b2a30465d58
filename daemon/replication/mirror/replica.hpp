#pragma once

#include "daemon/replication/delta.hpp"
#include "daemon/replication/mirror/key_span.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace quorumd::mirror {

using replication::change;
using replication::delta;

/// The copy in the target, and its mark. Each write is a transaction that succeeds only if the mark is as this object
/// last saw it. Otherwise it throws start_over. So a write takes effect once, even if it is repeated or two mirrors
/// run.
class replica {
 public:
  /// A state of the source. The members are those of a mark.
  struct aim {
    std::int64_t revision = 0;
    std::uint64_t timeline = 0;
    std::uint64_t unix_ms = 0;
  };

  /// `source` goes into the marks. Unless it may `overwrite`, a write throws an objection if a client has changed the
  /// copy since the last mark.
  replica(const side& s, std::uint64_t source, bool overwrite)
      : loop_(s.loop)
      , keys_(s)
      , source_(source)
      , overwrite_(overwrite)
      , mark_key_(std::string(marks_prefix) + s.prefix)
      , limits_{.change_bytes = 24 + 2 * s.prefix.size(), .checkpoint_bytes = 768 + 3 * mark_key_.size()} {}

  [[nodiscard]] key_span& keys() { return keys_; }
  /// Reads the mark, and forgets staged changes. Returns whether somebody else has changed it.
  bool load();
  [[nodiscard]] const std::optional<mirror::mark>& mark() const { return mark_; }
  /// Whether this object wrote the mark.
  [[nodiscard]] bool is_own() const { return mark_ && mark_->write == own_write_; }
  /// Whether the mark has changed since the first load().
  [[nodiscard]] bool has_moved() const { return has_moved_; }
  /// The target's revision of the mark.
  [[nodiscard]] std::int64_t marked_at() const { return marked_at_; }
  /// The target's revision when this object last read or wrote the mark.
  [[nodiscard]] std::int64_t revision() const { return revision_; }
  /// Whether this object made all revisions of the target from that one to revision().
  [[nodiscard]] bool is_alone_since(std::int64_t since) const { return last_of_others_ <= since; }
  /// Sets mark::shares_leases in all further marks.
  void note_shared_leases() { shares_leases_ = true; }

  [[nodiscard]] const replication::delta_limits& limits() const { return limits_; }
  /// Whether one transaction can take that much.
  [[nodiscard]] bool fits(std::size_t changes, std::size_t bytes) const { return limits_.fits(changes, bytes); }
  /// Likewise for a step of commit_in_order(), which needs some operations itself.
  [[nodiscard]] bool fits_in_order(std::size_t changes, std::size_t bytes) const { return fits(2 * changes, bytes); }
  /// Whether a deletion of this range of names would spare all marks.
  [[nodiscard]] bool may_erase(const std::string& first, const std::string& last) const;
  /// The changes that are staged from now on come from that state.
  void aim_at(aim a) { aim_ = a; }
  /// Adds a change to the next transaction. If that is full, it is flushed first.
  void stage(std::string name, change c, mark::phase between = mark::phase::copying);
  /// Writes the staged changes, and marks the copy as being between two states.
  void flush(mark::phase between);
  /// Writes the staged changes, after which the copy is as this mark says.
  void commit(mirror::mark next);
  /// Writes each step as a revision of its own, in this order, and many in one round trip. The mark says the same.
  void commit_in_order(std::span<const delta> steps);

 private:
  struct round {
    std::size_t sent = 0;
    std::size_t applied = 0;
  };
  [[nodiscard]] bool read_mark();
  void take_mark(const pb::RangeResponse& r);
  void note_part(mirror::mark& next) const;
  [[nodiscard]] mirror::mark signed_mark(mirror::mark next) const;
  [[nodiscard]] pb::TxnRequest transaction(const delta& changes, const std::optional<std::string>& before,
                                           const mirror::mark& next) const;
  void check(const grpc_status& s, const pb::ResponseHeader& h, std::size_t changes, std::size_t bytes);
  [[nodiscard]] round commit_round(std::span<const delta> steps, bool is_in_order);
  void look_before_writing();
  void object_to_clients(std::int64_t since, std::int64_t until, bool is_whole);

  coro::loop& loop_;
  key_span keys_;
  const std::uint64_t source_;
  const bool overwrite_;
  const std::string mark_key_;

  // The mark.
  std::optional<std::string> text_; ///< it may be no valid mark
  std::optional<mirror::mark> mark_;
  std::int64_t marked_at_ = 0;
  std::uint64_t own_write_ = 0;
  bool has_moved_ = false;
  bool shares_leases_ = false;

  // Other writers of the target.
  std::int64_t revision_ = 0;
  std::int64_t last_of_others_ = 0; ///< a revision
  coro::time_point next_scan_;

  delta staged_;
  aim aim_;
  replication::delta_limits limits_;
};

} // namespace quorumd::mirror
