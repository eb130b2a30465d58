#pragma once

#include "consensus/raft/chunk_tally.hpp"
#include "consensus/raft/ring.hpp"
#include "consensus/types/configuration.hpp"
#include "consensus/types/entry.hpp"
#include "consensus/types/ids.hpp"

#include <cstddef>
#include <vector>

namespace quorumd::raft {

/// The core's view of the log: the term of every kept index, stored as runs, and the newest entries, the cache.
/// write_tracker knows which entries are durable, and the core knows which are committed.
class entry_log {
 public:
  /// A log that follows (start, start_term) and ends at `last`. Its cache is empty.
  entry_log(log_index start, term start_term, std::vector<term_run> runs, log_index last);

  /// The position before the first kept entry.
  [[nodiscard]] log_index start_index() const { return start_; }
  [[nodiscard]] term start_term() const { return start_term_; }
  [[nodiscard]] log_index first_index() const { return start_.next(); }
  [[nodiscard]] log_index last_index() const { return last_; }
  [[nodiscard]] term last_term() const { return runs_.empty() ? start_term_ : runs_.back().term; }
  /// The term of an index from start_index() to last_index(); 0 outside.
  [[nodiscard]] term term_at(log_index index) const;
  /// The first kept index with the same term as the given kept index.
  [[nodiscard]] log_index first_of_term_at(log_index index) const;
  /// The last index with the term, from start_index() on; 0 if there is none.
  [[nodiscard]] log_index last_of_term(term t) const;

  /// Adds the entry that follows the last one. Its term must not be lower than the last one's.
  void append(entry e);
  /// Removes the entries from `from` on.
  void truncate(log_index from);
  /// Removes everything. The log starts again after this position.
  void restart(log_index start, term start_term);
  /// Forgets the entries up to `start`, which must be a kept index or the current start. It becomes the new start.
  void compact(log_index start);

  /// The entry if it is in the cache, otherwise null.
  [[nodiscard]] const entry* cached(log_index index) const;
  /// The first cached index; last_index() + 1 if the cache is empty.
  [[nodiscard]] log_index cache_first() const { return last_.next() - cache_.size(); }
  /// The bytes of the cached entries themselves.
  [[nodiscard]] std::size_t cache_bytes() const { return cache_bytes_; }
  /// Drops the oldest entries from the cache until it keeps at most `bytes_max` in memory, but none after `upto`. Whole
  /// chunks count, because an entry shares its chunk with reads and with other groups' entries.
  void evict(log_index upto, std::size_t bytes_max);

 private:
  [[nodiscard]] std::size_t run_of(log_index index) const;
  void uncache(const entry& e, const entry* neighbour);

  log_index start_;
  term start_term_;
  std::vector<term_run> runs_; // for first_index() to last_index()
  log_index last_;
  ring<entry> cache_; // holds cache_first() to last_index()
  std::size_t cache_bytes_ = 0;
  chunk_tally chunks_; // one reference for each run of cached entries in the same chunk
};

} // namespace quorumd::raft
