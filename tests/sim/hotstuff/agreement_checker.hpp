#pragma once

#include "daemon/node/hotstuff/hotstuff_ordering.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/hotstuff/hotstuff_plan.hpp"

#include <map>
#include <string>

namespace quorumd::sim {

/// Correct members have the same blocks, entries, stores, ledgers and snapshots, and accuse only the liar.
class agreement_checker {
 public:
  agreement_checker(const hotstuff_plan& p, cluster& c)
      : plan_(p)
      , cluster_(c) {}

  /// Whether this correct member is the first to apply the entry.
  bool applied(const member_plan& m, const entry& e, const kv::store& store);
  /// Call it after every step of a correct member.
  void look_at(const member_plan& m, const node::hotstuff_ordering& state);
  [[nodiscard]] std::size_t blocks() const { return blocks_.size(); }

 private:
  /// Values that all members must agree on, by their heights or indexes.
  using agreed = std::map<std::uint64_t, hotstuff::digest>;

  bool compare(agreed& all, std::uint64_t at, const hotstuff::digest& value, const member_plan& m, const char* what);
  void look_at_usage(const node::ledger_state& state, const kv::store& store);
  void look_at_ledger(const member_plan& m, const node::block_runner& runner);

  const hotstuff_plan& plan_;
  cluster& cluster_;
  agreed blocks_;
  agreed entries_;
  agreed marks_;
  agreed ledgers_;
  agreed snapshots_;
  std::map<host_id, hotstuff::block_height> looked_at_; ///< the last ledger of each member
};

} // namespace quorumd::sim
