#pragma once

#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/etcd/dialer.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace quorumd::sim::etcd {

/// The clients of a run that use etcd's API. Each sends one request at a time, and changes to another node if its node
/// does not serve it. Requests and answers are passed on unchanged.
class callers {
 public:
  callers(scheduler& s, cluster& c, const plan& p, counters& n);
  ~callers();

  void submit(std::uint64_t caller, node::write_request r);
  void submit(std::uint64_t caller, node::read_request r);

 private:
  class caller;

  scheduler& clock_;
  cluster& cluster_;
  counters& counters_;
  dialer dialer_;
  std::vector<std::unique_ptr<caller>> callers_;
};

} // namespace quorumd::sim::etcd
