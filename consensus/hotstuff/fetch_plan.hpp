#pragma once

#include "consensus/hotstuff/types.hpp"

#include <map>
#include <optional>

namespace quorumd::hotstuff {

/// Decides which member to ask for blocks. The members that seem to be ahead take turns. Each has one question at a
/// time. If one is slow, the next is asked too. One that helps waits for nobody, so a liar cannot hold this member
/// back.
class fetch_plan {
 public:
  /// `patience`: until the next member is asked too.
  explicit fetch_plan(millis patience)
      : patience_(patience) {}

  void set_patience(millis patience) { patience_ = patience; }
  /// The member may have blocks that this one lacks.
  void suspect(node_id id) { sources_[id].promising = true; }
  /// The member to ask now; 0: none.
  [[nodiscard]] node_id next(millis now);
  [[nodiscard]] bool awaits(node_id id) const;
  /// A member that has helped is asked again. So is one whose answer another has overtaken.
  void answered(node_id id, bool helped);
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

  millis patience_;
  std::map<node_id, source> sources_;
  node_id last_;
};

} // namespace quorumd::hotstuff
