#include "tests/sim/keyspaces/group_checker.hpp"

#include "consensus/raft/quorum.hpp"
#include "daemon/node/raft/raft_ordering.hpp"

#include <utility>

namespace quorumd::sim {

std::vector<replica> replicas_of(node::node& n) {
  std::vector<replica> all;
  for (std::uint64_t number = 1; number <= n.groups().count(); ++number)
    if (node::group* const g = n.groups().running(group_id(number)))
      all.push_back({group_id(number), *g, static_cast<node::raft_ordering&>(g->the_ordering()).core()});
  return all;
}

complaint group_checker::look(process_name who, node::node& n) {
  for (const replica& r : replicas_of(n))
    if (const complaint wrong = look(who, r, groups_[r.id]); !wrong.empty())
      return "in group " + std::to_string(r.id.value()) + ", " + wrong;
  const history& first = groups_[wire::first_group];
  for (const auto& [id, h] : groups_)
    for (const node_id voter : h.members.voters)
      if (!raft::is_member(first.members, voter))
        return "node " + std::to_string(voter.value()) + " was removed, but still votes in group " +
               std::to_string(id.value());
  return {};
}

complaint group_checker::look(process_name who, const replica& r, history& h) {
  const sight s{r.core.soft(), r.core.last_index(), r.core.commit(), r.group.queues().applied()};
  if (std::exchange(h.seen[who], s) == s) return {};
  if (s.commit > h.committed) {
    h.committed = s.commit;
    h.members = r.core.members_at(s.commit);
  }
  complaint first;
  const auto expect = [&first](complaint c) {
    if (first.empty()) first = std::move(c);
  };
  if (!r.group.the_keyspace().state().is_witness())
    for (const client::state_mark& mark : r.group.queues().marks()) expect(h.states.holds(who, mark.index, mark.hash));
  if (r.id == wire::first_group) return first; // the cluster checks the rest, entry by entry
  if (s.soft.role == raft::role::leader) expect(h.elections.leads(who, s.soft.term));
  expect(h.logs.has(who, {r.core.first_index(), s.last, [&](log_index i) { return r.core.term_at(i); }}));
  expect(h.progress.at(who, {s.soft.term, s.commit, s.applied}));
  expect(h.commits.holds(who, s.commit, r.core.term_at(s.commit).value()));
  if (r.group.the_keyspace().store().keys() != 0) expect("keys lie outside the keyspaces");
  if (r.core.first_index() == log_index(1) && !r.core.members_at({}).voters.empty()) {
    if (h.founders.empty()) h.founders = r.core.members_at({}).voters;
    if (h.founders != r.core.members_at({}).voters) expect("two logs begin with different voters");
  }
  return first;
}

} // namespace quorumd::sim
