#pragma once

#include "consensus/hotstuff/committee.hpp"

#include <map>
#include <optional>

namespace quorumd::hotstuff {

/// Decides which member to ask for blocks. The members that seem to be ahead take turns. Each has one question at a
/// time. If one is slow, the next is asked too. One that helps waits for nobody, so a liar cannot hold this member
/// back. If a correct member must be among the slow ones, this member's own link is the cause, and further answers
/// would only share it.
class fetch_plan {
 public:
  /// `patience`: until the next member is asked too.
  fetch_plan(const committee& members, millis patience)
      : members_(members)
      , patience_(patience) {}

  void set_patience(millis patience) { patience_ = patience; }
  /// The member may have blocks that this one lacks.
  void suspect(node_id id) { sources_[id].promising = true; }
  /// The member to ask now; 0: none.
  [[nodiscard]] node_id next(millis now);
  [[nodiscard]] bool awaits(node_id id) const;
  /// A member that has helped is asked again. So is one whose answer another has overtaken.
  void answered(node_id id, bool helped, millis now);
  /// The member's stream has ended.
  void forget(node_id id) { sources_.erase(id); }
  /// When next() may name a member.
  [[nodiscard]] millis due() const;

 private:
  struct source {
    bool promising = false;
    bool helps = false;
    std::optional<millis> asked;
    bool overtaken = false;
  };
  [[nodiscard]] millis free_at(const source& s) const;
  /// Since when a correct member owes an answer; `never` if none need be correct.
  [[nodiscard]] millis correct_asked_at() const;

  const committee& members_;
  millis patience_;
  millis answer_time_{}; ///< that this member's link has needed
  millis measured_at_{};
  std::map<node_id, source> sources_;
  node_id last_;
};

} // namespace quorumd::hotstuff
