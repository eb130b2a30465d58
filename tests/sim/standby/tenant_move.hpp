#pragma once

#include "tests/sim/added_cluster.hpp"
#include "tests/sim/standby/move_operator.hpp"
#include "tests/sim/standby/moving_client.hpp"
#include "tests/sim/standby/one_history.hpp"
#include "tests/sim/workload.hpp"

#include <array>
#include <deque>
#include <map>

namespace quorumd::sim {

/// A tenant moves back and forth between a keyspace of the run's cluster and `default` of an added cluster, while its
/// clients work and both clusters have faults.
class tenant_move final : public workload {
 public:
  tenant_move(client_host& h, fault_script& script);

  void start(coro::time_point until) override;
  void finish() override;
  void after_step() override;
  void shut_down() override;

 private:
  [[nodiscard]] coro::task<void> begin(coro::time_point until);
  [[nodiscard]] bool expect(const std::function<bool()>& condition, const std::string& otherwise);
  [[nodiscard]] bool expect_write(const std::string& when);
  [[nodiscard]] bool are_both_standbys() const;
  [[nodiscard]] bool have_leases_ended() const;

  client_host& host_;
  cluster& main_ = host_.nodes();
  prng random_ = host_.clock().random().fork(10'502);
  added_cluster added_;
  const bool begins_in_main_ = random_.coin();
  const std::array<place, 2> places_; ///< the tenant begins in the first
  keyspace_history answers_;
  one_history stores_;
  std::map<node_id, revision> checkpoints_seen_;
  std::deque<moving_client> clients_;
  move_operator operator_{main_, places_};
};

} // namespace quorumd::sim
