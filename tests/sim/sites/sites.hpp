#pragma once

#include "tests/sim/added_cluster.hpp"
#include "tests/sim/sites/lost_history.hpp"
#include "tests/sim/sites/site_clients.hpp"
#include "tests/sim/workload.hpp"

#include <deque>

namespace quorumd::sim {

/// Makes the run's cluster a centre or a site, and adds one or two clusters behind a wide-area network. The sites read
/// the centre's prefix, and the centre has copies of theirs. The added clusters suffer the usual faults and checks.
class sites final : public workload {
 public:
  /// Before the first start of the run's cluster.
  sites(client_host& h, fault_script& script);

  void start(coro::time_point until) override;
  void finish() override;
  /// Links and clients work again for a while. The copies must converge during the lasting fault.
  void resume();
  void after_step() override;
  void shut_down() override;

 private:
  [[nodiscard]] cluster& add_cluster(std::uint64_t nodes, fault_script& script);
  void start_clients(coro::time_point until);
  void strike();
  void cut_off(const location& site, coro::duration length);
  void after_loss(const location& l);
  [[nodiscard]] site_clients& clients_of(const location& l);
  void heal();
  void settle();
  void lose_copied_writes(lost_history& l);
  void wander(lost_history& l);
  void expect_convergence();
  void expect_rest(coro::time_point began);
  void expect_reports();
  void limit_copies(std::uint64_t bytes);

  client_host& host_;
  scheduler& clock_ = host_.clock();
  cluster& main_ = host_.nodes();
  prng random_ = clock_.random().fork(1600);
  const std::chrono::milliseconds check_every_;
  const coro::duration pause_most_; ///< between two faults of the wide area
  weather weather_;
  fabric::wide_area wide_;
  std::deque<added_cluster> added_;
  std::deque<copied_prefix> copies_;
  std::deque<location> locations_; ///< the centre is the first
  std::deque<site_clients> clients_;
  coro::time_point look_again_;
  bool is_healed_ = false;
  std::deque<lost_history> losses_; ///< only for the added clusters
};

} // namespace quorumd::sim
