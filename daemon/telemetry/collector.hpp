#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "daemon/api/client_port.hpp"
#include "daemon/api/session/diagnostics.hpp"
#include "daemon/node/node.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

namespace quorumd::telemetry {

/// Collects the measurements of all parts, each on the loop that owns it, and names them. Nothing runs between two
/// requests: to see changes, ask twice and compare.
///
/// The node, the port and the loops must outlive every report.
class collector final : public api::reporter {
 public:
  /// `loops` has all loops of the daemon.
  collector(node::node& n, const api::client_port& port, std::vector<coro::loop*> loops, const coro::clock& c);

  [[nodiscard]] bool report(coro::loop& back, bool names_tenants, receiver done) override;
  /// Before the first report: how many ports others than this machine reach without TLS.
  void set_exposed_ports(std::size_t n) { exposed_ports_ = n; }
  /// Likewise days until this node's certificate expires, -1 without one. It outlives every report.
  void set_certificate_days(const std::atomic<std::int64_t>& days) { certificate_days_ = &days; }

 private:
  struct gathering;
  void visit(const std::shared_ptr<gathering>& g, std::size_t next);
  void add_keyspaces(gathering& g, const node::group& of) const;
  void look_at_loop(gathering& g, coro::loop& l);

  node::node& node_;
  const api::client_port& port_;
  const std::vector<coro::loop*> loops_;
  const coro::clock& clock_;
  const coro::time_point begun_;
  std::size_t exposed_ports_ = 0;
  const std::atomic<std::int64_t>* certificate_days_ = nullptr;
  std::atomic<int> under_way_{0};
};

} // namespace quorumd::telemetry
