#pragma once

#include "tests/sim/counters.hpp"
#include "tests/sim/machine.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::sim {

/// Follows the nodes of one cluster, and checks the rules of their consensus protocol. All ids are those of machines.
class protocol_checker {
 public:
  virtual ~protocol_checker() = default;

  [[nodiscard]] virtual node::observer& observer_of(node_id id) = 0;
  /// The process exists, and will now open its data directory.
  virtual void starting(node_id id) = 0;
  virtual void started(node_id) {}
  virtual void ended(node_id) {}
  /// The scheduler has made a step. `ran`: the node whose handler it was, if that node is up; otherwise 0.
  virtual void stepped(node_id ran) = 0;
  /// Call it at the end of a run.
  virtual void gather(counters& into) = 0;

  // See cluster.
  [[nodiscard]] virtual node_id leader() const = 0;
  [[nodiscard]] virtual std::vector<node_id> members() const = 0;
  [[nodiscard]] virtual std::vector<node_id> voters() const = 0;
  [[nodiscard]] virtual std::vector<node_id> with_data() const = 0;
  [[nodiscard]] virtual std::uint64_t leaderships() const = 0;
  [[nodiscard]] virtual std::string why_not_settled() const = 0;
  [[nodiscard]] virtual std::uint32_t situation() const = 0;
  /// Describes how far a running node is.
  [[nodiscard]] virtual std::string standing(node_id id) const = 0;
};

} // namespace quorumd::sim
