#include "daemon/node/control/members/group_members.hpp"

#include "consensus/raft/quorum.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

namespace quorumd::node {
namespace {

bool has(std::span<const node_id> ids, node_id id) {
  return std::ranges::count(ids, id) != 0;
}

} // namespace

roster beginning_of_further(const roster& first) {
  roster begun;
  begun.members.voters = first.groups.first_voters;
  for (const node_id id : begun.members.voters) {
    const auto known = first.records.find(id);
    begun.records[id] = known != first.records.end() ? known->second : member_record();
  }
  return begun;
}

std::optional<roster> following(const roster& first, const roster& own) {
  if (first.members.joint() || first.index < own.groups.follows) return std::nullopt; // this member's first group lags
  roster next{.index = own.index, .members = {}, .records = first.records, .groups = {.follows = first.index}};
  for (auto& [id, record] : next.records) {
    (has(first.members.voters, id) ? next.members.voters : next.members.learners).push_back(id);
    record.void_data = {}; // a number is never used for a second data directory
    record.begins_anew = false;
  }
  return next == own ? std::nullopt : std::optional(next);
}

bool have_followed(const group_board::standings& groups, const roster& first, log_index entry) {
  for (std::uint64_t n = 2; n <= first.groups.count; ++n)
    if (const auto its = groups.find(group_id(n)); its == groups.end() || its->second.follows < entry) return false;
  return true;
}

void show_steps(client::members_reply& all, const group_board::standings& groups, const roster& first) {
  for (client::member_row& row : all.rows) {
    const auto differs = [&](const auto& group) {
      return group.first != wire::first_group && group.second.follows < first.index &&
             has(group.second.voters, row.id) != has(first.members.voters, row.id);
    };
    if (std::ranges::none_of(groups, differs)) continue;
    if (row.role == client::member_role::voter) row.role = client::member_role::incoming;
    if (row.role == client::member_role::learner) row.role = client::member_role::outgoing;
  }
}

void begin_in_steps(roster& next) {
  for (auto& [id, record] : next.records) {
    if (raft::is_member(next.members, id)) continue;
    record.leaving = true;
    record.promotes = false;
    next.members.learners.insert(std::ranges::lower_bound(next.members.learners, id), id);
  }
}

bool has_leaving(const roster& r) {
  return std::ranges::any_of(r.records, [](const auto& each) { return each.second.leaving; });
}

void drop_leaving(roster& r) {
  for (const auto& [id, record] : r.records)
    if (record.leaving) std::erase(r.members.learners, id);
}

node_id less_burdened(const group_board::standings& groups, group_id group, node_id self,
                      std::span<const node_id> willing) {
  std::map<node_id, std::size_t> led;
  group_id last; // a member gives one group away at a time
  for (const auto& [id, s] : groups) {
    ++led[s.leader];
    if (s.leader == self) last = id;
  }
  if (group == wire::first_group || group != last || willing.empty()) return {};
  const node_id least = *std::ranges::min_element(willing, {}, [&](node_id id) { return led[id]; });
  return led[least] + 1 < led[self] ? least : node_id();
}

} // namespace quorumd::node
