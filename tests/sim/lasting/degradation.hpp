#pragma once

#include "tests/sim/lasting/work_meter.hpp"
#include "tests/sim/usage/other_settings.hpp"
#include "tests/sim/usage/stalled_reader.hpp"

#include <map>
#include <optional>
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
  /// Returns whether the cluster still serves.
  bool run();
  void test_promise();
  /// A log that recycles its segments may never notice a full disk.
  [[nodiscard]] bool had_effect() const {
    return plan_.lasting != lasting_fault::full_disk || counters_[counter::full_disks] != full_disks_before_;
  }

 private:
  void begin();
  void hand_over();
  void restart_without_room(node_id who);
  /// Checks the progress once a second. False after a complaint.
  bool watch(coro::duration length);
  void ask_status();
  /// Empty if the skews in the rows match the true calendars.
  [[nodiscard]] std::string wrong_skew(const std::vector<client::status_row>& rows, node_id asked) const;
  /// Watches until every probe has written again.
  bool await_progress();
  void set_wrong_clocks(node_id last);
  [[nodiscard]] bool are_groups_together();

  client_host& host_;
  scheduler& clock_;
  cluster& cluster_;
  const plan& plan_;
  counters& counters_;
  prng random_;
  const std::vector<node_id> voters_;
  const std::size_t value_bytes_;      ///< for four large puts
  const coro::duration transfer_time_; ///< that the bandwidth needs for them
  const coro::duration stall_most_;
  probes probes_;
  std::optional<stalled_reader> reader_;
  std::optional<other_settings> settings_;
  std::uint64_t transfers_ = 0; ///< leadership transfers since the count of terms began
  const std::uint64_t full_disks_before_ = counters_[counter::full_disks];
  std::uint64_t full_disks_asked_ = 0; ///< at the last ask_status()
  bool can_commit_ = true;
  std::string situation_;
  struct verdict {
    std::string text;
    std::string wrong_skew;
    std::map<node_id, coro::time_point> spare_since; ///< the voters whose loss it promises to survive
    std::map<node_id, coro::time_point> silent_since;
    coro::time_point last;
  };
  void check_silence(verdict& v, const std::vector<client::status_row>& rows);

  std::map<node_id, verdict> verdicts_; ///< by the member that was asked
};

} // namespace quorumd::sim
