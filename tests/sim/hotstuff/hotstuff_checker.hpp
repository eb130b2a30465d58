#pragma once

#include "tests/sim/hotstuff/agreement_checker.hpp"
#include "tests/sim/hotstuff/liar.hpp"
#include "tests/sim/hotstuff/survivor_checker.hpp"

#include <memory>
#include <set>
#include <utility>

namespace quorumd::sim {

/// Gives the nodes their charter and their keys, lets one lie, and checks that the others agree.
class hotstuff_checker final : public protocol_checker {
 public:
  explicit hotstuff_checker(cluster& c);
  ~hotstuff_checker() override;

  [[nodiscard]] node::observer& observer_of(node_id id) override;
  void starting(node_id id) override;
  void stepped(node_id ran) override;
  void gather(counters& into) override { into[counter::blocks] += states_.blocks(); }

  [[nodiscard]] node_id leader() const override;
  [[nodiscard]] std::vector<node_id> members() const override;
  [[nodiscard]] std::vector<node_id> voters() const override { return members(); }
  [[nodiscard]] std::vector<node_id> with_data() const override { return members(); }
  [[nodiscard]] std::uint64_t leaderships() const override { return view_changes_; }
  [[nodiscard]] std::string why_not_settled() const override;
  [[nodiscard]] std::uint32_t situation() const override;
  [[nodiscard]] std::string standing(node_id id) const override;

 private:
  class events;
  void ask_status(node_id at);
  void applied(const member_plan& m, const entry& e, const kv::store& store);

  cluster& cluster_;
  const hotstuff_plan& plan_;
  vote_checker votes_{plan_, cluster_};
  agreement_checker states_{plan_, cluster_};
  survivor_checker survivors_{plan_, cluster_};
  std::vector<std::unique_ptr<events>> observers_;
  std::unique_ptr<liar> liar_;
  std::set<std::uint64_t> liars_values_;
  std::pair<std::uint64_t, std::uint64_t> newest_; ///< epoch and view
  node_id leader_;                                 ///< in that view
  std::uint64_t view_changes_ = 0;
  coro::time_point ask_again_;
  bool has_next_charter_ = false;
};

} // namespace quorumd::sim
