#pragma once

#include "tests/sim/checkers/promotion_checker.hpp"
#include "tests/sim/checkers/service_checker.hpp"
#include "tests/sim/keyspaces/group_checker.hpp"
#include "tests/sim/raft/raft_member.hpp"

#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace quorumd::sim {

/// Checks a Raft cluster as a whole: leaders step down, majorities are served, learners are promoted, and logs agree.
class raft_checker final : public protocol_checker {
 public:
  explicit raft_checker(cluster& c);

  [[nodiscard]] node::observer& observer_of(node_id id) override { return at(id); }
  void starting(node_id id) override { at(id).seen = {}; }
  void started(node_id id) override { at(id).look_at_start(); }
  void ended(node_id id) override { records_.logs.forget(at(id).host.name()); }
  void stepped(node_id ran) override;
  void gather(counters& into) override;

  [[nodiscard]] node_id leader() const override;
  [[nodiscard]] std::vector<node_id> members() const override;
  [[nodiscard]] std::vector<node_id> voters() const override { return roster().members.voters; }
  [[nodiscard]] std::vector<node_id> with_data() const override;
  [[nodiscard]] std::uint64_t leaderships() const override;
  [[nodiscard]] std::string why_not_settled() const override;
  [[nodiscard]] std::uint32_t situation() const override;
  [[nodiscard]] std::string standing(node_id id) const override;

 private:
  /// The members that a leader can hear.
  struct reach {
    std::optional<coro::time_point> deaf_since; ///< since when it leads without hearing a quorum
    coro::time_point look_again;                ///< when to check that next
    std::map<node_id, coro::time_point> heard;  ///< when each member could last be heard
  };

  [[nodiscard]] std::size_t place_of(node_id id) const { return id.value() - plan_.first_host; }
  [[nodiscard]] raft_member& at(node_id id) const { return *members_[place_of(id)]; }
  [[nodiscard]] const node::roster& roster() const;
  void look_at_leader(raft_member& m);
  void look_at_learners(raft_member& m);
  void look_at_service();

  cluster& cluster_;
  scheduler& clock_ = cluster_.clock();
  const plan& plan_ = cluster_.the_plan();
  fabric& fabric_ = cluster_.network();
  raft_records records_;
  std::vector<std::unique_ptr<raft_member>> members_;
  std::vector<reach> reaches_; ///< one for each member
  group_checker groups_;
  service_checker service_{plan_.failover_most()};
  coro::time_point look_again_; ///< when to check next whether a majority is served
  promotion_checker promotions_;
  std::pair<node_id, term> promoting_; ///< the leader and its term at the last check of the learners
  coro::time_point look_at_learners_again_;
};

} // namespace quorumd::sim
