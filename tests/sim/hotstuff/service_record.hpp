#pragma once

#include "consensus/types/entry.hpp"
#include "daemon/kv/store.hpp"
#include "tests/sim/checkers/linearizability.hpp"
#include "tests/sim/hotstuff/findings.hpp"
#include "tests/sim/hotstuff/hotstuff_plan.hpp"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumd::sim {

/// Compares the clients' requests and answers with the log. Each revision needs a request with the right to it, no
/// lease ends early, and the history is linearizable.
class service_record {
 public:
  service_record(const hotstuff_plan& p, const scheduler& clock, findings& f)
      : plan_(p)
      , clock_(clock)
      , findings_(f) {}

  /// The operation's outcome is unknown until end(). The reference stays valid.
  [[nodiscard]] operation& begin(const member_plan& at, operation::kind what);
  void end(operation& o, outcome result);
  /// Every list of a write begins with a put of this value, so that the log shows its operation.
  [[nodiscard]] static std::string value_for(const operation& o, std::size_t padding);

  /// A grant or a renewal that began at that time was acknowledged.
  void promised(lease_id id, coro::time_point asked, std::chrono::seconds ttl);
  /// The lease's owner is about to revoke it.
  void released(lease_id id) { leases_[id].is_released = true; }
  void opened(session_id id) { sessions_.push_back(id); }
  /// The leases that are promised now.
  [[nodiscard]] std::vector<lease_id> leases() const;
  [[nodiscard]] const std::vector<session_id>& sessions() const { return sessions_; }

  /// The first correct member has applied the entry.
  void applied(const entry& e, const kv::store& store);
  void check_history();

 private:
  struct lease_life {
    coro::time_point promised_until;
    std::optional<coro::time_point> ended;
    bool is_released = false;
  };

  void check_lease(lease_id id);
  void explain(const kv::command& c, revision made);

  const hotstuff_plan& plan_;
  const scheduler& clock_;
  findings& findings_;
  std::deque<operation> history_; ///< an id is the position, from 1
  std::uint64_t moment_ = 0;
  std::map<lease_id, lease_life> leases_;
  std::vector<session_id> sessions_;
  linearizability_options options_{.explored_max = 200'000, .guesses = {}};
  std::set<std::uint64_t> effective_; ///< operations that made a revision
  log_index index_;
  revision revision_{1};
  bool has_gap_ = false; ///< all members made a revision during recovery, where the store cannot be seen
};

} // namespace quorumd::sim
