#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/wal.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/net.hpp"
#include "wire/transport.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace quorumd::node {

/// Entries with damaged payloads, without which a member cannot start.
struct wanted_entries {
  std::vector<storage::lost_entry> lost;
  wire::transport_options transport; ///< with the member's identity
};

/// Called when an entry is restored, with the name of the member that had it.
using entry_progress = std::function<void(const storage::lost_entry& lost, const std::string& from)>;

struct entry_patience {
  coro::duration nobody = std::chrono::seconds(60); ///< for any answer
  coro::duration connect = std::chrono::seconds(3); ///< for the last members to connect, if the others lack an entry
  coro::duration answer = std::chrono::seconds(10);
};

/// Gets damaged entries from the other members, one at a time, and restores them on the disk. Every member's log is
/// good for that, committed or not: entries of one term and index are the same everywhere, and this log has their
/// checksums. Raft does not run meanwhile, so this member does not vote or acknowledge anything. Blocking, with its own
/// loop. `not_found` if no member that can be reached has one of the entries.
[[nodiscard]] storage::result<void> fetch_entries(const wanted_entries& wanted, storage::file_system& files,
                                                  const coro::clock& clock, coro::network& network,
                                                  coro::entropy& entropy, wire::peer_observer& observer,
                                                  const entry_progress& restored, entry_patience patience = {});

} // namespace quorumd::node
