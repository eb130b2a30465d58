#pragma once

#include "tests/sim/lasting/probes.hpp"

#include <map>
#include <string>
#include <vector>

namespace quorumd::sim {

/// The last phase of a run: a fault that nothing heals. While a quorum can work, writes must commit, leases must end,
/// and the leaders must come to rest. If `status` then promises to survive a loss, a voter is taken away. It must
/// outlive the host.
class degradation {
 public:
  /// The cluster is at rest.
  degradation(client_host& h, counters& n);
  void run();

 private:
  void begin();
  void hand_over();
  /// Checks the progress once a second. False after a complaint.
  bool watch(coro::duration length);
  void ask_status();
  [[nodiscard]] std::uint64_t terms();
  [[nodiscard]] bool are_groups_together();
  void test_promise();

  client_host& host_;
  scheduler& clock_;
  cluster& cluster_;
  const plan& plan_;
  counters& counters_;
  prng random_;
  const node::roster members_;
  const coro::duration stall_most_;
  probes probes_;
  bool can_commit_ = true;
  std::string situation_;
  struct verdict {
    std::string text;
    coro::time_point since;
    coro::time_point last;
  };
  std::map<node_id, verdict> verdicts_; ///< by the member that was asked
};

} // namespace quorumd::sim
