#include "daemon/node/control/members/joining.hpp"

#include "config/phrases/phrases.hpp"
#include "wire/handshake.hpp"

#include <algorithm>
#include <format>

namespace quorumd::node {

bool awaits_vote(node_id self, const roster& newest, const roster& applied, const group_board::standings& further) {
  const auto has_self = [self](const std::vector<node_id>& ids) { return std::ranges::count(ids, self) != 0; };
  const auto own = newest.records.find(self);
  if (own == newest.records.end()) return false;
  if (!has_self(newest.members.voters)) return own->second.promotes;
  if (has_self(applied.members.learners) || (applied.members.joint() && !has_self(applied.members.outgoing)))
    return true;
  if (applied.index < newest.index && !has_self(applied.members.voters)) return true;
  return std::ranges::any_of(further, [&](const auto& each) {
    const std::vector<node_id>& voters = each.second.voters;
    return each.first != wire::first_group && !voters.empty() && !has_self(voters);
  });
}

health::condition joining_member(const std::string& name) {
  return {.code = name_of(health::code::joining),
          .how = health::severity::threatens, // scripts wait for `status --check` before they replace the next member
          .member = name,
          .title = std::format("{} does not vote yet", phrases::escaped_text(name)),
          .text = "The leader promotes it when it has caught up.",
          .advice = "Wait for that before you stop another member.",
          .commands = {"quorumd member list"}};
}

} // namespace quorumd::node
