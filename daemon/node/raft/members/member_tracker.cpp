#include "daemon/node/raft/members/member_tracker.hpp"

#include "consensus/raft/quorum.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {

namespace {

client::member_role role_of(const configuration& c, node_id id) {
  const bool votes = std::ranges::binary_search(c.voters, id);
  if (!c.joint()) return votes ? client::member_role::voter : client::member_role::learner;
  const bool voted = std::ranges::binary_search(c.outgoing, id);
  if (votes && voted) return client::member_role::voter;
  if (votes) return client::member_role::incoming;
  return voted ? client::member_role::outgoing : client::member_role::learner;
}

} // namespace

member_tracker::member_tracker(const turn_context& turn, const wire::local_identity& identity, const roster& introduced,
                               raft::core& core, const peer_map& peers, const applier& state,
                               const std::vector<entry>& logged)
    : turn_(turn)
    , identity_(identity)
    , introduced_(introduced)
    , core_(core)
    , peers_(peers)
    , state_(state)
    , in_force_(state.members().roster()) {
  for (const entry& e : logged)
    if (auto next = quorumd::node::follow(in_force_, e)) in_force_ = std::move(*next);
  in_force_.members = core.members();
}

void member_tracker::core_changed() {
  // An entry without details directly follows what is applied. Otherwise it would have some.
  const entry* e = core_.members_entry();
  auto next = e == nullptr ? std::nullopt : quorumd::node::follow(state_.members().roster(), *e);
  in_force_ = std::move(next).value_or(state_.members().roster());
  in_force_.members = core_.members();
}

bool member_tracker::is_changing() const {
  return core_.changing_members() || state_.applied() < in_force_.index;
}

std::optional<raft::peer_progress> member_tracker::progress_of(node_id id) const {
  for (const raft::peer_progress& p : core_.progress())
    if (p.id == id) return p;
  return std::nullopt;
}

client::members_reply member_tracker::listed(const roster& members) const {
  const raft::soft_state soft = core_.soft();
  client::members_reply r{.cluster = identity_.cluster,
                          .cluster_name = identity_.cluster_name,
                          .index = members.index,
                          .changing = core_.changing_members(),
                          .from_leader = soft.role == raft::role::leader,
                          .term = soft.term,
                          .rows = {}};
  for (const auto& [id, record] : members.records) {
    client::member_row row{.id = id,
                           .name = record.name,
                           .address = record.address,
                           .role = role_of(members.members, id),
                           .promotes = record.promotes && std::ranges::binary_search(members.members.learners, id),
                           .leader = id == soft.leader,
                           .witness = record.witness,
                           .priority = record.priority,
                           .timetable = record.timetable,
                           .urls = record.urls};
    if (const auto on_record = state_.members().recorded(id)) row.incarnation = *on_record;
    if (id == core_.self()) {
      row.client_address = identity_.client_address;
      row.client_urls = identity_.client_urls;
      row.connected = true;
      row.match = core_.persisted_index();
    } else if (const auto p = peers_.find(id); p != peers_.end()) {
      row.client_address = p->second.client_address;
      row.client_urls = p->second.client_urls;
      row.connected = p->second.up && !p->second.refused;
    }
    if (const auto p = progress_of(id)) row.match = p->match;
    if (r.from_leader) row.behind = core_.last_index() - std::min(row.match, core_.last_index());
    r.rows.push_back(std::move(row));
  }
  std::sort(r.rows.begin(), r.rows.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return r;
}

void member_tracker::propose(const roster& next) {
  if (core_.change_members(next.members, encode_details(next.records, next.groups))) turn_.wake.set();
}

void member_tracker::follow(std::uint64_t tick) {
  const roster& in_force = in_force_;
  const roster& applied = state_.members().roster();
  std::erase_if(witnesses_, [&](node_id id) { return in_force.records.contains(id) || !reachable_.contains(id); });
  for (const node_id id : in_force.witnesses()) witnesses_.push_back(id);
  core_.set_witnesses(witnesses_);
  for (const roster* r : {&applied, &in_force})
    for (const wire::member& m : r->listed()) reachable_[m.id] = {m, 0};
  for (auto& [id, r] : reachable_) {
    const bool is_one = applied.records.contains(id) || in_force.records.contains(id);
    if (!is_one && r.until == 0) r.until = tick + goodbye_ticks();
  }
  if (std::exchange(told_, applied.index) == applied.index) return;
  turn_.observer.members_changed(applied);
  if (applied.members.joint()) return;
  for (const auto& [id, record] : applied.records)
    if (record.begins_anew && !raft::is_voter(core_.members(), id)) core_.replaced(id);
}

std::vector<wire::member> member_tracker::reachable() const {
  std::vector<wire::member> all;
  for (const auto& [id, r] : reachable_) all.push_back(r.who);
  return all;
}

bool member_tracker::forget_removed(std::uint64_t tick) {
  return std::erase_if(reachable_, [tick](const auto& r) { return r.second.until != 0 && r.second.until <= tick; }) !=
         0;
}

} // namespace quorumd::node
