#pragma once

#include "tests/sim/keyspaces/keyspace_operator.hpp"
#include "tests/sim/keyspaces/keyspace_user.hpp"
#include "tests/sim/keyspaces/stream_watcher.hpp"

#include <deque>

namespace quorumd::sim {

/// The operator and the clients of a run's keyspaces besides `default`. It must outlive the host.
class keyspace_load {
 public:
  keyspace_load(client_host& h, keyspace_records& r);

  /// They work for the time of the faults.
  void start(coro::time_point until);
  /// Instead: one keyspace is flooded in a cluster without faults, and the others must answer promptly.
  void flood();
  /// After the faults: creates the missing keyspaces, and checks that each serves at each member.
  void expect_service();

 private:
  /// Without clients: leases and sessions end, the leaders spread, and all members have the same keyspaces.
  void expect_rest();
  [[nodiscard]] keyspace_user& new_user();
  [[nodiscard]] coro::task<void> operate(bool creates_first, coro::time_point until);
  /// Null if the member does not offer the keyspace.
  [[nodiscard]] const kv::store* store_at(node_id member, std::uint64_t number);
  [[nodiscard]] bool have_leases_ended();
  [[nodiscard]] bool are_leaders_placed();
  [[nodiscard]] std::uint64_t visits();
  void expect_equal_stores();

  client_host& host_;
  cluster& cluster_;
  const plan& plan_;
  keyspace_records& records_;
  prng random_;
  keyspace_operator operator_;
  std::deque<keyspace_user> users_;
  std::deque<stream_watcher> watchers_;
};

} // namespace quorumd::sim
