#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/keyspaces/keyspace_records.hpp"

#include <string>

namespace quorumd::sim {

/// Takes backups at random members during the faults, and restores each on a disk of its own. A backup must hold a
/// state that the cluster had, with every write that was acknowledged before it began. It must outlive the host.
class backups {
 public:
  backups(client_host& h, keyspace_records& r, counters& n)
      : host_(h)
      , records_(r)
      , counters_(n)
      , random_(h.clock().random().fork(3002)) {}

  /// After that time, it continues until one backup has succeeded.
  [[nodiscard]] coro::task<void> work(coro::time_point until);
  /// False if the member fails to give one.
  [[nodiscard]] coro::task<bool> take(node_id from);
  /// Writes the last one to that disk, and returns its path.
  [[nodiscard]] std::string copy_to(testing::memory_files& disk) const;

 private:
  [[nodiscard]] complaint restore(coro::time_point began, std::uint64_t revision_before);

  client_host& host_;
  keyspace_records& records_;
  counters& counters_;
  prng random_;
  std::string file_;
};

} // namespace quorumd::sim
