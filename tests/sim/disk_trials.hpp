#pragma once

#include "consensus/storage/wal.hpp"
#include "tests/sim/counters.hpp"
#include "tests/sim/prng.hpp"
#include "tests/support/memory_files.hpp"
#include "wire/transport.hpp"

#include <string>

namespace quorumd::sim {

/// Tests what a node would find on its disk after a failure at this moment. The trial works on a copy and recovers it
/// like a start. A real crash meets the renaming or removal of segments only once in hundreds of runs, so every fourth
/// one gets a trial: the log must continue, and forget no vote. Damage in the log or a snapshot must be noticed.
class disk_trials {
 public:
  disk_trials(storage::wal_options o, prng p, counters& c)
      : options_(o)
      , random_(p)
      , cuts_(p.fork(1))
      , counters_(c) {
    options_.segment_bytes = 16384; // for the segment that each trial creates, because it is written in full
  }

  /// Flips one random bit, as on a decaying disk, or damages the log's end. The start must refuse; or remember as much
  /// as before, if necessary after a repair from another member; or know what it has lost. Only without `is_sealed` may
  /// it take the last batch for a torn write (docs/disk-format.md). In a snapshot, every bit counts. Returns the
  /// undetected change, or an empty text. With `self`, a repair must also ask the newest members.
  [[nodiscard]] std::string damage(const testing::memory_files& disk, bool is_sealed, const wire::local_identity* self);

  /// Cuts the power, so that some unsynced data is lost. The remaining log must be usable and contain at least the
  /// durable term and vote. It must not count as damaged, unless it was. Returns the error, or an empty text.
  [[nodiscard]] std::string cut_power(const testing::memory_files& disk, const hard_state& durable, bool is_damaged,
                                      bool has_dropped_log);

 private:
  [[nodiscard]] std::string flip_in_log(const testing::memory_files& disk, bool is_sealed,
                                        const wire::local_identity* self);
  [[nodiscard]] std::string flip_in_snapshot(const testing::memory_files& disk);
  [[nodiscard]] std::string lose_end(const testing::memory_files& disk);

  storage::wal_options options_;
  prng random_;
  prng cuts_;
  counters& counters_;
};

} // namespace quorumd::sim
