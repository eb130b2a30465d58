#pragma once

#include "daemon/kv/store.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorumd::kv {

/// A read that may be long. It runs in slices, at the revision that is current when it begins or at an earlier one,
/// while the store is written and compacted. Belongs to the store's loop; must be destroyed before the store. The
/// request and its bytes must stay as long.
class reading {
 public:
  reading(store& s, const range_request& r, const paging& how = {});
  /// A transaction that only reads (see only_reads()), at the current revision.
  reading(store& s, const txn& t, const paging& how = {});
  reading(const reading&) = delete;
  reading& operator=(const reading&) = delete;
  ~reading();

  /// Continues and visits at most visits_max records. Returns whether the reading has ended.
  [[nodiscard]] bool proceed(std::size_t visits_max);
  /// The number of records visited so far.
  [[nodiscard]] std::size_t visits() const { return state_.work.visits(); }
  /// The size that the keys and values found so far take in a reply.
  [[nodiscard]] std::size_t reply_bytes() const { return state_.room.taken(); }
  /// The result. The views are valid until the store's next begin, compact_step or move_step, or the end of this
  /// reading.
  [[nodiscard]] result<range_reply> take_range();
  [[nodiscard]] result<reply> take_txn();
  /// Keeps a revision that was read here readable until store::unpin(), even if it was compacted meanwhile.
  void pin(revision r);

 private:
  store& store_;
  store::run_state state_;
  revision needs_;           ///< the lowest revision that it reads
  std::uint64_t number_ = 0; ///< among the store's readings that have paused; 0: it has not
  std::optional<error> refused_;
  std::optional<sliced<result<range_reply>>> range_;
  std::optional<sliced<result<reply>>> txn_;
};

} // namespace quorumd::kv
