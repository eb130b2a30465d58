#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/workload.hpp"

namespace quorumd::sim {

/// The members' operators approve the plan's next charter during the faults, and start the member that it adds.
class charter_change final : public workload {
 public:
  charter_change(client_host& h, const ledger::charter& next)
      : host_(h)
      , next_(next) {}

  void start(coro::time_point until) override;
  void finish() override;

 private:
  void approve();
  void supply();
  [[nodiscard]] bool has_changed(const member_plan& m) const;

  client_host& host_;
  const ledger::charter& next_;
  cluster& cluster_ = host_.nodes();
  scheduler& clock_ = host_.clock();
  const hotstuff_plan& plan_ = *cluster_.the_plan().charter;
  bool is_over_ = false;
};

} // namespace quorumd::sim
