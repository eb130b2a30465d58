#include "daemon/node/control/members/member_admin.hpp"

#include "consensus/raft/quorum.hpp"
#include "daemon/node/control/members/group_members.hpp"
#include "daemon/node/control/members/member_refusals.hpp"
#include "daemon/node/control/members/member_traits.hpp"
#include "daemon/node/raft/members/hand_over.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

using client::member_action;
using wire::request_errc;

// A learner that is promoted by hand may lag so much.
constexpr std::uint64_t caught_up_entries = 1000;
constexpr std::uint64_t caught_up_bytes = std::uint64_t{8} * 1024 * 1024;
constexpr auto transfer_patience = std::chrono::seconds(2); // an election timeout, and an election
// A removed member that lags never hears that the last step is committed. It answers while it still has streams.
constexpr auto last_step_timeout = std::chrono::milliseconds(200);

void insert(std::vector<node_id>& set, node_id id) {
  const auto at = std::lower_bound(set.begin(), set.end(), id);
  if (at == set.end() || *at != id) set.insert(at, id);
}

bool contains(const std::vector<node_id>& set, node_id id) {
  return std::binary_search(set.begin(), set.end(), id);
}

/// Removes what the former change said about data directories.
void forget_former_change(roster& next) {
  for (auto& [id, record] : next.records) {
    record.void_data = {};
    record.begins_anew = false;
  }
}

} // namespace

// --- questions ---

bool member_admin::under_way() const {
  return members_.is_changing() || has_leaving(in_force_);
}

bool member_admin::alive(node_id id) const {
  if (id == core_.self()) return true;
  const auto stream = peers_.find(id);
  if (stream == peers_.end() || !stream->second.up || stream->second.refused) return false;
  const auto p = members_.progress_of(id);
  return p && p->recently_active;
}

void member_admin::describe(client::members_reply& all) const {
  all.changing = all.changing || probe_.has_value();
  if (!has_groups()) return;
  show_steps(all, board_.groups(), in_force_);
  for (client::member_row& row : all.rows)
    if (all.from_leader && row.role == client::member_role::learner && !contains(ready_in_groups_, row.id))
      ++row.behind;
}

/// The learner's lag in words; empty if it is small enough for a voter.
std::string member_admin::lag_of(node_id learner) const {
  const auto p = members_.progress_of(learner);
  const log_index match = p ? std::min(p->match, core_.last_index()) : log_index();
  if (match.next() < core_.first_index() || (p && p->state == raft::peer_progress::state::snapshot))
    return "has yet to receive a snapshot of all data";
  if (has_groups() && !contains(ready_in_groups_, learner)) return "lags in a further group";
  const std::uint64_t entries = core_.last_index() - match;
  if (!match || entries > caught_up_entries) return std::format("is {} entries behind", entries);
  const std::uint64_t bytes = wal_.logged_since(core_.group(), match);
  return bytes > caught_up_bytes ? std::format("is {} MiB behind", bytes >> 20) : std::string();
}

member_answer member_admin::refusal(request_errc error, const std::string& text, client::error_detail detail) const {
  return {.error = error, .text = text, .reply = now(), .detail = detail};
}

/// Only the leader decides, because a node that lags may not know of a removal. The node becomes a learner, because its
/// empty disk may have forgotten votes.
member_answer member_admin::join(const client::join_request& r) const {
  if (!core_.soft().serving) return refusal(request_errc::not_leader, "only the leader says who may join");
  if (under_way()) // the node must hear only what is final
    return refusal(request_errc::refused, "a membership change is in progress: it will be known in a moment");
  const node_id id = in_force_.find_newcomer(r.name, r.address);
  if (!id) return refusal(request_errc::refused, not_added_yet(r, identity_.cluster_name));
  const bool known = state_.members().recorded(id).has_value();
  const bool votes = raft::is_voter(in_force_.members, id);
  if (known || votes)
    return refusal(request_errc::refused, std::format("{} is a member already, with another data directory: start it "
                                                      "with that; or, if it is lost, run 'quorumd member replace {}'",
                                                      r.name, r.name));
  return {.error = request_errc::none, .text = {}, .reply = now()};
}

// --- changes ---

/// The data directory of an earlier member of that number, which may still run.
incarnation member_admin::data_seen_of(node_id id) const {
  if (const auto known = state_.members().recorded(id)) return *known;
  const auto seen = peers_.find(id);
  return seen == peers_.end() ? incarnation() : seen->second.incarnation;
}

std::optional<change_refusal> member_admin::add(const std::string& name, const std::string& address, bool promote,
                                                roster& next) const {
  const node_id id = name.size() <= client::member_name_max ? id_of_(name, in_force_.index) : node_id();
  if (!id) return change_refusal{std::format("'{}' cannot be a member's name", name.substr(0, 80))};
  if (next.find(name)) return change_refusal{std::format("{} is a member already", name)};
  if (next.records.contains(id))
    return change_refusal{std::format("{} has the number of {}: choose another name", name, next.name_of(id))};
  if (next.members.voters.size() + next.members.learners.size() >= voters_max)
    return change_refusal{std::format("a cluster has at most {} members", voters_max)};
  next.records[id] = {
      .name = name, .address = {}, .promotes = promote, .begins_anew = true, .void_data = data_seen_of(id)};
  insert(next.members.learners, id);
  return set_address(id, address, next);
}

/// Open streams outlast a wrong address, so the cluster would lose its majority only at the next start.
bool member_admin::is_client_address(const std::string& address) const {
  const auto serves_there = [&address](const auto& each) { return each.second.client_address == address; };
  return !address.empty() && (address == identity_.client_address || std::ranges::any_of(peers_, serves_there));
}

/// Sets `id` to the new member's number.
std::optional<change_refusal> member_admin::replace(const client::member_change& c, const client::member_spec& m,
                                                    node_id& id, roster& next) const {
  if (id == core_.self())
    return change_refusal{
        std::format("{} is the leader, and well: run 'quorumd leader transfer' first, and stop it", m.name)};
  if (const auto p = peers_.find(id); p != peers_.end() && p->second.up && !p->second.refused && !c.force)
    return change_refusal{std::format(
        "{} is connected and well: stop it first, or use --force to make its data directory void though it runs",
        m.name)};
  std::erase(next.members.voters, id);
  std::erase(next.members.learners, id);
  const std::string address = m.address.empty() ? next.records[id].address : m.address;
  // Further groups cannot tell two data directories of one number apart.
  if (has_groups() || (!m.new_name.empty() && m.new_name != m.name)) {
    const member_record before = next.records[id];
    const std::string& name = m.new_name.empty() ? m.name : m.new_name;
    next.records[id].leaving = has_groups();
    if (auto wrong = add(name, address, c.promote, next)) return wrong;
    id = next.find(name);
    member_record& record = next.records.at(id);
    record.priority = before.priority;
    record.timetable = before.timetable;
    record.witness = before.witness;
    if (name == before.name && address == before.address) record.urls = before.urls;
    return std::nullopt;
  }
  insert(next.members.learners, id);
  member_record& r = next.records[id];
  r.promotes = c.promote;
  r.begins_anew = true;
  r.void_data = data_seen_of(id);
  return set_address(id, address, next);
}

/// Adds this part of the change to `next`, and sets `id` to its member.
std::optional<change_refusal> member_admin::plan_one(const client::member_change& c, const client::member_spec& m,
                                                     roster& next, node_id& id) const {
  if (c.action == member_action::add) {
    auto wrong = add(m.name, m.address, c.promote, next);
    id = next.find(m.name);
    return wrong;
  }
  id = next.find(m.name);
  if (!id)
    return change_refusal{std::format("{} is no member: 'quorumd member list' shows who is", m.name.substr(0, 80))};
  switch (c.action) {
  case member_action::remove:
    std::erase(next.members.voters, id);
    std::erase(next.members.learners, id);
    return std::nullopt; // its record stays until the change is complete
  case member_action::promote: {
    if (contains(next.members.voters, id)) return change_refusal{std::format("{} is a voter already", m.name)};
    if (!c.force && !alive(id))
      return change_refusal{std::format("{} does not answer: start it first, or use --force", m.name)};
    if (const std::string lag = lag_of(id); !c.force && !lag.empty())
      return change_refusal{std::format("{} {}: wait until it has caught up, or use --force", m.name, lag)};
    std::erase(next.members.learners, id);
    insert(next.members.voters, id);
    next.records[id].promotes = false;
    return std::nullopt;
  }
  case member_action::demote:
    if (contains(next.members.learners, id)) return change_refusal{std::format("{} is a learner already", m.name)};
    std::erase(next.members.voters, id);
    insert(next.members.learners, id);
    next.records[id].promotes = false;
    return std::nullopt;
  case member_action::update:
    if (!c.force && is_client_address(m.address))
      return change_refusal{std::format(
          "{}: a member serves its clients at {}. Name the address of listen.peer, or use --force", m.name, m.address)};
    return (m.priority || !m.timetable.empty()) && m.address.empty() ? std::nullopt : set_address(id, m.address, next);
  case member_action::replace:
    return replace(c, m, id, next);
  case member_action::add:
    break;
  }
  return std::nullopt;
}

/// Nothing if the cluster keeps its majority with these members. Only voters with the entry `logged` count.
std::optional<change_refusal> member_admin::unsafe(const roster& next, log_index logged) const {
  if (next.members.voters == in_force_.members.voters) return std::nullopt;
  voter_census all;
  for (const node_id id : next.members.voters) {
    const auto p = members_.progress_of(id);
    const bool lags = id == core_.self() ? core_.persisted_index() < logged : p && p->match < logged;
    (!alive(id) ? all.silent : lags ? all.lagging : all.sound).push_back(next.name_of(id));
  }
  return lacks_majority(all);
}

/// Applies the change to `next`, which begins as the members in force.
std::optional<change_refusal> member_admin::plan(const client::member_change& c, roster& next) const {
  if (c.members.empty()) return change_refusal{"no member is named"};
  if (const auto excess = client::beyond_bounds(c)) return change_refusal{excess->message()};
  forget_former_change(next);
  for (const client::member_spec& m : c.members) {
    node_id id;
    if (auto no = plan_one(c, m, next, id)) return no;
    if (auto no = set_traits(c.action, m, next.records.at(id))) return no;
    if (!m.urls.empty()) next.records.at(id).urls = m.urls;
  }
  if (next.members.voters.empty())
    return change_refusal{"no voter would be left; to end a cluster, stop its nodes", request_errc::refused};
  if (std::ranges::all_of(next.members.voters, [&](node_id id) { return next.records[id].witness; }))
    return change_refusal{"no voter that holds data would be left, only witnesses, which cannot lead",
                          request_errc::refused};
  if (auto no = discards_other_history(c, in_force_, &transport_)) return no;
  return c.force ? std::nullopt : unsafe(next);
}

void member_admin::change(const client::member_change& c, coro::time_point deadline, receiver done) {
  if (core_.soft().role != raft::role::leader)
    return done(refusal(request_errc::not_leader, "only the leader changes the members"));
  if (turn_.loop.now() >= deadline) // the client has left, and may have asked for something else since
    return done(refusal(request_errc::timeout, "the time was up before the leader came to it"));
  if (under_way() || probe_)
    return done(refusal(request_errc::refused,
                        "another membership change is in progress: 'quorumd member list' shows when it is over"));
  roster next = in_force_;
  if (const auto no = plan(c, next)) return done(refusal(no->error, no->text, no->detail));
  if (c.force || next.members.voters == in_force_.members.voters)
    return propose(std::move(next), deadline, std::move(done));
  incarnations_.repeat_own(); // a log without room for it has uncommitted entries, which show the same
  if (core_.commit() == core_.last_index())
    return done(refusal(request_errc::not_applied, "the leader is handing its leadership over"));
  const coro::time_point begun = turn_.loop.now();
  const coro::duration wait =
      std::min<coro::duration>((deadline - begun) / 4 * 3, std::chrono::seconds(client::serious_backlog_s));
  probe_ =
      probe{c, next.members.voters, std::move(done), deadline, begun + wait, core_.soft().term, core_.last_index()};
  turn_.wake.set();
}

void member_admin::follow_probe(coro::time_point now_is) {
  const auto refuse = [this](request_errc error, const std::string& text, client::error_detail detail = {}) {
    std::exchange(probe_, std::nullopt)->done(refusal(error, text, detail));
  };
  if (const raft::soft_state soft = core_.soft(); soft.role != raft::role::leader || soft.term != probe_->term)
    return refuse(request_errc::not_leader, "only the leader changes the members");
  if (now_is >= probe_->deadline) return refuse(request_errc::timeout, "the time was up before the leader came to it");
  roster next = in_force_;
  if (const auto no = plan(probe_->change, next)) return refuse(no->error, no->text, no->detail);
  if (const auto risk = unsafe(next, probe_->index); !risk) {
    probe passed = *std::exchange(probe_, std::nullopt);
    propose(std::move(next), passed.deadline, std::move(passed.done));
  } else if (now_is >= probe_->refused_at) {
    refuse(risk->error, risk->text, risk->detail);
  }
}

void member_admin::propose(roster next, coro::time_point deadline, receiver done) {
  incarnations_.record(); // the recorded directory of a removed member becomes void
  if (has_groups()) begin_in_steps(next);
  const auto placed = core_.change_members(next.members, encode_details(next.records, next.groups));
  if (!placed) {
    const bool invalid = placed.error() == raft::change_error::invalid;
    return done(refusal(invalid ? request_errc::refused : request_errc::not_applied, raft::describe(placed.error())));
  }
  waiting_.push_back(
      {.done = std::move(done), .deadline = deadline, .index = placed->first, .term = placed->term, .to = {}});
  turn_.wake.set();
}

void member_admin::transfer(const client::leader_transfer& t, coro::time_point deadline, receiver done) {
  if (core_.soft().role != raft::role::leader)
    return done(refusal(request_errc::not_leader, "only the leader hands its leadership over"));
  const node_id to = t.to.empty() ? best_successor(core_, peers_) : in_force_.find(t.to);
  if (!to)
    return done(refusal(request_errc::refused,
                        t.to.empty()
                            ? "no other voter answers: there is nobody to lead"
                            : std::format("{} is no member: 'quorumd member list' shows who is", t.to.substr(0, 80))));
  if (to == core_.self()) return done({.error = request_errc::none, .text = {}, .reply = now()});
  if (!contains(in_force_.members.voters, to))
    return done(refusal(request_errc::refused, std::format("{} is a learner, and cannot lead", in_force_.name_of(to))));
  if (!alive(to))
    return done(
        refusal(request_errc::refused, std::format("{} does not answer, and cannot lead", in_force_.name_of(to))));
  if (lags(peers_, to))
    return done(
        refusal(request_errc::refused,
                std::format("{} is still applying its log, and would serve nothing: try again when it is healthy",
                            in_force_.name_of(to))));
  if (!core_.transfer_leadership(to))
    return done(refusal(request_errc::refused, std::format("{} cannot lead", in_force_.name_of(to))));
  waiting_.push_back({.done = std::move(done),
                      .deadline = std::min(deadline, turn_.loop.now() + transfer_patience),
                      .index = {},
                      .term = core_.soft().term,
                      .to = to});
  turn_.wake.set();
}

// --- the end of a change ---

void member_admin::members_changed() {
  rounds_.keep_only(in_force_.members.learners);
  // By the next maintain(), the term may be over, and a snapshot may have replaced the first step of a change.
  for (waiter& w : waiting_) note_progress(w, turn_.loop.now());
}

void member_admin::note_progress(waiter& w, coro::time_point now_is) const {
  if (!w.index) return;
  const bool kept = w.index >= core_.first_index();
  const bool own = kept ? core_.term_at(w.index) == w.term : core_.soft().term == w.term;
  w.made = w.made || (own && core_.commit() >= w.index);
  const bool is_out = has_groups() && !raft::is_member(in_force_.members, core_.self());
  if (w.made && is_out && !w.left_at) w.left_at = now_is;
}

std::optional<member_answer> member_admin::outcome(const waiter& w, coro::time_point now_is) const {
  const raft::soft_state soft = core_.soft();
  if (!w.index) { // a transfer
    if (soft.leader == w.to) return member_answer{.error = request_errc::none, .text = {}, .reply = now()};
    if (now_is < w.deadline) return std::nullopt;
    return refusal(request_errc::refused,
                   std::format("{} did not take the leadership over in time{}", in_force_.name_of(w.to),
                               soft.leader ? std::format(": {} leads", in_force_.name_of(soft.leader)) : ""));
  }
  const bool is_gone = w.left_at && now_is - *w.left_at >= last_step_timeout;
  if (is_gone || (w.made && !under_way() && groups_are_done()))
    return member_answer{.error = request_errc::none, .text = {}, .reply = now()};
  if (!w.made && soft.term != w.term && !core_.changing_members())
    return refusal(request_errc::unknown,
                   "the leader changed meanwhile: 'quorumd member list' shows whether the change was made");
  if (now_is < w.deadline) return std::nullopt;
  return refusal(request_errc::unknown,
                 "the change was begun and is not over in time: 'quorumd member list' shows when it is");
}

bool member_admin::groups_are_done() const {
  if (!has_groups() || !raft::is_member(in_force_.members, core_.self())) return true;
  return have_followed(board_.groups(), in_force_, in_force_.index);
}

void member_admin::maintain(coro::time_point now_is, std::size_t groups_wanted) {
  if (probe_) follow_probe(now_is);
  for (std::size_t i = 0; i < waiting_.size();) {
    note_progress(waiting_[i], now_is);
    auto over = outcome(waiting_[i], now_is);
    if (!over) {
      ++i;
      continue;
    }
    const receiver done = std::move(waiting_[i].done);
    waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(i));
    done(*over);
  }
  const std::vector<node_id> ready = caught_up(now_is);
  if (!core_.soft().serving || members_.is_changing() || probe_) return;
  if (const auto next = next_step(ready, groups_wanted)) members_.propose(*next);
}

void member_admin::name_newcomers(roster& next) const {
  for (auto& [id, record] : next.records) {
    const auto p = peers_.find(id);
    const bool is_self = id == core_.self();
    if (!record.unnamed() || (!is_self && (p == peers_.end() || !p->second.up || p->second.refused))) continue;
    const std::string& name = is_self ? identity_.name : p->second.name;
    if (name.size() <= client::member_name_max && id_of_(name, {}) && !next.find(name)) record.name = name;
  }
}

/// The learners whose logs are good enough to vote.
std::vector<node_id> member_admin::caught_up(coro::time_point now) {
  const log_index end = core_.last_index();
  std::vector<node_id> all;
  if (!core_.soft().serving) rounds_.clear();
  if (!core_.soft().serving || in_force_.members.learners.empty()) return all;
  for (const raft::peer_progress& p : core_.progress()) {
    if (!contains(in_force_.members.learners, p.id)) continue;
    const bool near = rounds_.look(p.id, p.match, {.committed = core_.commit(), .end = end}, now);
    const bool follows = p.recently_active && p.state == raft::peer_progress::state::replicate;
    if (follows && near) all.push_back(p.id);
  }
  return all;
}

std::optional<roster> member_admin::next_step(const std::vector<node_id>& ready, std::size_t groups_wanted) const {
  const group_board::standings groups = has_groups() ? board_.groups() : group_board::standings();
  roster next = in_force_;
  for (const node_id id : ready) {
    const auto record = next.records.find(id);
    if (record == next.records.end() || !record->second.promotes || !state_.members().recorded(id)) continue;
    if (has_groups() && !contains(ready_in_groups_, id)) continue;
    std::erase(next.members.learners, id);
    insert(next.members.voters, id);
    record->second.promotes = false;
  }
  if (have_followed(groups, in_force_, in_force_.index)) drop_leaving(next);
  name_newcomers(next);
  const std::size_t wanted = in_force_.groups.count != 0 ? 0 : groups_wanted;
  // A witness has no catalog. It learns only here that the cluster has keyspaces.
  const auto is_witness = [](const auto& each) { return each.second.witness; };
  if (wanted > 1 || (wanted == 1 && std::ranges::any_of(next.records, is_witness)))
    next.groups = {.count = static_cast<std::uint16_t>(wanted), .first_voters = next.members.voters};
  if (next == in_force_) return std::nullopt;
  forget_former_change(next);
  return next;
}

void member_admin::end() {
  if (const auto p = std::exchange(probe_, std::nullopt))
    p->done(refusal(request_errc::shutting_down, "this node is stopping"));
  for (const waiter& w : std::exchange(waiting_, {}))
    w.done(refusal(w.index ? request_errc::unknown : request_errc::shutting_down, "this node is stopping"));
}

} // namespace quorumd::node
