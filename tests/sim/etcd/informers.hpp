#pragma once

#include "tests/sim/etcd/dialer.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::sim::etcd {

/// Clients that keep a copy of some keys through etcd's API. They list the keys, and watch from the revision after the
/// list's. List and watch together count as one operation: they must show the state at each later revision, complete,
/// in order, and without repetitions. The clients change to other nodes, continue there or start again, and sometimes
/// read slowly. No other response may come between two fragments of one. A JSON object must not have a key twice,
/// because most readers keep only the last one.
class informers {
 public:
  informers(scheduler& s, cluster& c, const plan& p, counters& n);
  ~informers();

  void start();
  /// From now on they stay connected to members.
  void settle();
  /// After settle(): names a client that has not seen every committed change. Empty if there is none.
  [[nodiscard]] std::string why_behind();
  /// Closes their connections for good.
  void leave();

 private:
  class informer;

  scheduler& clock_;
  cluster& cluster_;
  const plan& plan_;
  counters& counters_;
  dialer dialer_;
  std::vector<std::unique_ptr<informer>> informers_;
  bool settled_ = false;
  bool over_ = false;
};

} // namespace quorumd::sim::etcd
