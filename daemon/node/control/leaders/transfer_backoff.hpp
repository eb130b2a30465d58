#pragma once

#include "consensus/types/ids.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace quorumd::node {

/// Remembers the members that did not take the leadership, or did not keep it. From the second failure in a row, the
/// next transfer to that member waits, twice as long each time. Times are ticks. Belongs to the group's loop.
class transfer_backoff {
 public:
  static constexpr std::uint64_t election_ticks = 100; ///< for the member to take over
  static constexpr std::uint64_t trial_ticks = 6000;   ///< a transfer has succeeded if the member still leads then
  static constexpr std::uint64_t wait_ticks_least = 1000;
  static constexpr std::uint64_t wait_ticks_most = 30'000;

  /// A transfer to the member begins.
  void tried(node_id to, std::uint64_t now) {
    if (trying_) failed(now);
    trying_ = to;
    tried_at_ = now;
  }
  /// Called a few times a second with the known leader, or 0.
  void look(node_id leader, std::uint64_t now) {
    if (!trying_ || !leader || now - tried_at_ < election_ticks) return;
    if (leader != trying_) return failed(now);
    if (now - tried_at_ < trial_ticks) return;
    members_.erase(trying_);
    trying_ = node_id();
  }
  /// The member is not fit to lead now, so others get their turn.
  void pass_over(node_id id, std::uint64_t now) { members_[id].passed_over_until = now + wait_ticks_least; }

  /// Whether a transfer to the member may begin.
  [[nodiscard]] bool allows(node_id id, std::uint64_t now) const {
    const auto m = members_.find(id);
    return m == members_.end() || now >= std::max(m->second.passed_over_until, m->second.failed_at + m->second.wait);
  }
  /// The same for a leader that refuses puts. It waits only for the shortest time.
  [[nodiscard]] bool allows_urgent(node_id id, std::uint64_t now) const {
    const auto m = members_.find(id);
    return m == members_.end() || now >= m->second.failed_at + std::min(m->second.wait, wait_ticks_least);
  }
  /// Forgets the nodes that `members` does not contain.
  void keep_only(const auto& members) {
    std::erase_if(members_, [&](const auto& m) { return !members.contains(m.first); });
  }

 private:
  struct record {
    std::uint64_t failed_at = 0; ///< 0: never
    std::uint64_t wait = 0;
    std::uint64_t passed_over_until = 0;
  };

  void failed(std::uint64_t now) {
    record& r = members_[trying_];
    if (r.failed_at != 0) r.wait = std::clamp(2 * r.wait, wait_ticks_least, wait_ticks_most);
    r.failed_at = now;
    trying_ = node_id();
  }

  std::map<node_id, record> members_;
  node_id trying_;
  std::uint64_t tried_at_ = 0;
};

} // namespace quorumd::node
