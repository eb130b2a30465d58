#pragma once

#include "tests/sim/lasting/probes.hpp"

#include <cstdint>

namespace quorumd::sim {

/// Counts the bytes that the members send to each other and write to their disks. Both must stay proportional to the
/// probes' data.
class work_meter {
 public:
  work_meter(cluster& c, const probes& p)
      : cluster_(c)
      , probes_(p) {}
  /// For the time since the construction.
  [[nodiscard]] complaint check() const;

 private:
  [[nodiscard]] std::uint64_t sent() const { return cluster_.network().bytes_among(cluster_.ids().back().value()); }
  [[nodiscard]] std::uint64_t written() const;
  [[nodiscard]] std::uint64_t applied() const;

  cluster& cluster_;
  const probes& probes_;
  const coro::time_point began_ = cluster_.clock().now();
  const std::uint64_t sent_before_ = sent();
  const std::uint64_t written_before_ = written();
  const std::uint64_t applied_before_ = applied();
  const std::uint64_t snapshots_before_ = cluster_.counts()[counter::snapshots_taken];
  const std::uint64_t checkpoints_before_ = cluster_.changes().checkpoints();
  const std::uint64_t leases_before_ = cluster_.changes().leases().standing();
};

} // namespace quorumd::sim
