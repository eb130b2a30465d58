#include "daemon/api/cluster_admin.hpp"

#include "daemon/node/state/audit_events.hpp"

#include <set>

namespace quorumd::api {

client::members_reply cluster_admin::members() const {
  return group_.members().now();
}

client::members_reply cluster_admin::applied_members() const {
  return group_.members().applied();
}

std::optional<client::member_row> cluster_admin::member(node_id id) const {
  for (client::member_row& row : members().rows)
    if (row.id == id) return std::move(row);
  return std::nullopt;
}

void cluster_admin::change_members(const client::member_change& c, at_follower how, coro::time_point deadline,
                                   node::member_admin::receiver done) const {
  if (how == at_follower::forward)
    group_.change_members(c, by_, deadline, std::move(done));
  else
    group_.change_here(c, by_, deadline, std::move(done));
}

node::member_answer cluster_admin::join(const client::join_request& r) const {
  return group_.members().join(r);
}

cluster_admin::invited cluster_admin::invite(invitations& all, const client::invitation_request& r) const {
  if (group_.state().is_witness()) return invited::at_witness;
  if (!all.keep(r.id, {r.name, r.sealed, group_.now() + r.valid}, group_.now())) return invited::too_many;
  group_.accounts().guard().audit(by_, {.action = "invite", .object = r.name});
  return invited::kept;
}

bool cluster_admin::is_leader() const {
  return group_.soft().role == raft::role::leader;
}

std::string_view cluster_admin::leader_address() const {
  return group_.leader_address();
}

void cluster_admin::transfer_leadership(const client::leader_transfer& t, coro::time_point deadline,
                                        node::member_admin::receiver done) const {
  group_.transfer_leadership(t, by_, deadline, std::move(done));
}

client::status_row cluster_admin::own_status() const {
  client::status_row row = group_.status().own_row();
  hide_hashes(row);
  return row;
}

void cluster_admin::collect_status(node::status_collector::receiver done) const {
  group_.status().collect(group_.now(), [*this, done = std::move(done)](std::vector<client::status_row> rows) {
    for (client::status_row& row : rows) hide_hashes(row);
    done(rows);
  });
}

/// The hashes tell about all keys, so they need the right to inspect. A member that does not know the users shows only
/// those of members that say that authentication is off.
void cluster_admin::hide_hashes(client::status_row& row) const {
  const kv::caller who = node::caller_of(by_);
  if (who.how == kv::caller::kind::member) return;
  if (group_.auth().known() ? bool(group_.state().store().allows(who, kv::errand::inspect)) : row.open) return;
  row.marks.clear();
  row.keys_hash = 0;
}

std::vector<cluster_admin::alarm> cluster_admin::alarms() const {
  const node_id self = group_.status().own_row().id;
  std::set<node_id> corrupt;
  for (const auto& [id, why] : group_.corrupt_members()) corrupt.insert(id);
  if (!group_.corrupt().empty()) corrupt.insert(self);
  std::vector<alarm> all;
  if (group_.is_full()) all.push_back({self, alarm::cause::no_space});
  for (const node_id id : corrupt) all.push_back({id, alarm::cause::corrupt});
  return all;
}

std::optional<cluster_admin::state_hashes> cluster_admin::hashes() const {
  if (group_.state().is_witness()) return std::nullopt;
  const kv::store& s = group_.state().store();
  return state_hashes{
      .content = s.content_hash(), .keys = s.keys_hash(), .current = s.current(), .compacted = s.compacted()};
}

client::watchers_reply cluster_admin::watchers(std::string_view key) const {
  return {.ranges = group_.watching().hub().watching(key, client::watchers_named_max)};
}

void cluster_admin::read_snapshot(const client::snapshot_request& r, node::snapshot_copies::format f,
                                  node::snapshot_copies::receiver done) const {
  const auto audited = [*this, opens = r.handle == 0, done = std::move(done)](const node::snapshot_answer& a) {
    if (opens && a.reply.handle != 0) group_.accounts().guard().audit(by_, node::audit_of(kv::errand::copy_state));
    done(a);
  };
  group_.copies().ask(r, audited, f);
}

} // namespace quorumd::api
