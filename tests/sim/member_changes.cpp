#include "tests/sim/member_changes.hpp"

#include "daemon/node/control/control_plane.hpp"
#include "daemon/node/group/group.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;
using client::member_action;

namespace {

constexpr coro::duration change_time_max = 2s; // time limit of one change
// After this time, every node has seen a requested change, or it will never happen.
constexpr coro::duration settled = 300ms;

client::member_change change_of(member_action action, node_id id) {
  return {.action = action,
          .members = {{.name = name_of(id),
                       .address = action == member_action::add ? address_of(id) : std::string(),
                       .new_name = {}}}};
}

client::member_change change_of(member_action action, const std::vector<node_id>& several) {
  client::member_change c{.action = action, .members = {}};
  for (const node_id id : several) c.members.push_back(change_of(action, id).members[0]);
  return c;
}

std::string text_of(const client::member_change& c) {
  static constexpr std::array<std::string_view, 6> verbs{"add", "remove", "promote", "demote", "update", "replace"};
  std::string s(verbs[static_cast<std::size_t>(c.action)]);
  for (const client::member_spec& m : c.members) s += " " + m.name;
  return s;
}

/// A leader that replays its log sees the data directories that members had earlier.
bool knows_directories(node::node& leading) {
  const auto& core = leading.the_raft().core();
  return core.soft().serving && leading.the_keyspace().state().applied() >= core.commit();
}

} // namespace

member_changes::member_changes(scheduler& s, cluster& c, nemesis& trouble, const plan& p, fault_script& f, counters& n)
    : clock_(s)
    , cluster_(c)
    , nemesis_(trouble)
    , plan_(p)
    , script_(f)
    , counters_(n)
    , random_(s.random().fork(7)) {}

void member_changes::start() {
  if (!plan_.changes_members()) return;
  if (script_.repeats())
    repeat();
  else
    next();
}

/// Repeats the turns of the earlier run. After its end, nothing new happens.
void member_changes::repeat() {
  const fault* last = nullptr;
  for (const fault& f : script_.earlier())
    if (f.kind == fault_kind::change) last = &f;
  if (last == nullptr) return next();
  for (const fault& f : script_.earlier()) {
    if (f.kind != fault_kind::change) continue;
    clock_.at(f.due, [this, &f, last] {
      if (stopped_) return;
      turn(f);
      if (&f == last) next();
    });
  }
}

void member_changes::next() {
  const coro::time_point due =
      clock_.now() +
      random_.between(coro::duration(30ms),
                      finishing_ ? std::min<coro::duration>(plan_.change_pause_most, 400ms) : plan_.change_pause_most);
  clock_.at(due, [this, due] {
    if (stopped_) return;
    const fault f{.kind = fault_kind::change, .due = due, .random = random_};
    const bool acts = !finishing_ && !lost_ && !script_.repeats();
    turn(acts ? script_.drawn(f) : script_.turn(f));
    next();
  });
}

void member_changes::turn(const fault& f) {
  random_ = f.random;
  clock_.trace().set_because_of(f.number);
  poll_joins();
  if (!lost_) find_lost_newcomer();
  if (lost_)
    bring_back();
  else if (f.number != 0 && !finishing_ && !script_.leaves_out(f))
    act();
  clock_.trace().set_because_of(0);
}

node_id member_changes::any_of(const std::vector<node_id>& ids) {
  return ids[random_.below(ids.size())];
}

void member_changes::act() {
  const node_id leader = cluster_.leader();
  if (!leader) return;
  node::node& n = cluster_.the_node(leader);
  const node::roster now = n.the_raft().members().tracker().in_force();
  if (random_.fork(1).per_mille(plan_.lost_newcomers_per_mille) && lose_a_newcomer(n)) return;
  const auto& voters = now.members.voters;
  const auto& learners = now.members.learners;
  if (plan_.only_adds) return add(now);
  constexpr std::uint64_t several = 6;
  const std::uint64_t more = plan_.several_changes_per_mille;
  switch (more != 0 && random_.per_mille(more) ? several : random_.below(8)) {
  case 0:
  case 1:
    if (!n.the_raft().core().changing_members()) add(now); // otherwise a removed node may still be a member
    break;
  case 2:
    if (voters.size() > 2) ask(change_of(member_action::remove, any_of(voters)));
    break;
  case 3:
    if (learners.empty()) break;
    if (random_.coin())
      ask(change_of(random_.coin() ? member_action::promote : member_action::remove, any_of(learners)));
    else
      ask(change_of(member_action::promote, learners));
    break;
  case 4:
    if (voters.size() > 2) ask(change_of(member_action::demote, any_of(voters)));
    break;
  case 5:
    lose_a_disk(n);
    break;
  case several: {
    if (voters.size() < 3) break;
    const std::size_t most = random_.coin() ? voters.size() - 1 : voters.size() / 2 + 1;
    std::vector<node_id> left = voters;
    std::vector<node_id> leaving;
    while (leaving.size() < most) {
      leaving.push_back(any_of(left));
      std::erase(left, leaving.back());
    }
    ask(change_of(member_action::demote, leaving));
    break;
  }
  default:
    transfer();
    break;
  }
}

/// Further groups cannot tell two data directories of one number apart, so real members never reuse one.
std::vector<node_id> member_changes::unused() const {
  std::vector<node_id> all = cluster_.ids();
  const std::vector<node_id> members = cluster_.members();
  std::erase_if(all, [&](node_id id) { return cluster_.starts(id) != 0 || std::ranges::count(members, id) != 0; });
  return all;
}

/// Adds a node that is not a member, with an empty disk.
void member_changes::add(const node::roster& now) {
  std::vector<node_id> others = plan_.has_groups() ? unused() : cluster_.ids();
  std::erase_if(others, [&](node_id id) { return now.records.contains(id); });
  // A deposed leader may not know that another leader has added the node.
  for (const node_id seen_by : cluster_.ids()) {
    if (!cluster_.up(seen_by)) continue;
    const node::roster known = cluster_.the_node(seen_by).the_raft().members().tracker().in_force();
    std::erase_if(others, [&](node_id id) { return known.records.contains(id); });
  }
  if (others.empty()) return;
  const node_id who = any_of(others);
  if (!cluster_.outside(who)) cluster_.expel(who, "it starts again");
  client::member_change c = change_of(member_action::add, who);
  c.promote = random_.below(4) >= (plan_.learners ? 3 : 0) || plan_.only_adds;
  c.members[0].witness = plan_.adds_witnesses && random_.below(3) == 0;
  ask(std::move(c));
}

/// Loses the disk of a member whose data directory all nodes know, while all other members are up. The member may start
/// again as if nothing had happened. A removed node that does not know of its removal must also know the data
/// directory. Otherwise it might form a majority with the member, in its old configuration (docs/internals/raft.md, at
/// the end). No node may have a pending change that would later leave only the lost member.
void member_changes::lose_a_disk(node::node& leading) {
  const auto& voters = leading.the_raft().members().tracker().in_force().members.voters;
  if (voters.size() < 3 || clock_.now() - asked_at_ < settled || asked_and_waits()) return;
  // Entries that only the lost member and a witness acknowledged would exist nowhere.
  if (!leading.the_raft().members().tracker().in_force().witnesses().empty()) return;
  const node_id who = any_of(voters);
  for (const node_id id : cluster_.ids()) {
    if (cluster_.outside(id)) continue;
    if (!cluster_.up(id) || cluster_.the_node(id).the_raft().core().changing_members()) return;
    if (!cluster_.the_node(id).the_keyspace().state().members().recorded(who)) return;
    if (!plan_.has_groups()) continue;
    const std::vector<replica> all = replicas_of(cluster_.the_node(id));
    const auto follows = [&](const replica& r) {
      return !r.core.changing_members() && r.core.members().voters == voters;
    };
    if (all.size() != plan_.group.groups || !std::ranges::all_of(all, follows)) return;
  }
  lost_ = who;
  lost_at_ = clock_.now();
  clock_.trace().tell(clock_.now(), told::moment(told::topic::member, name_of(who) + " loses its disk"));
  imposes_ = random_.coin() ? random_.between(coro::duration(50ms), coro::duration(800ms)) : coro::duration(0);
  if (imposes_ > coro::duration(0))
    cluster_.impersonate(who);
  else
    cluster_.expel(who, "its disk is lost");
}

/// Loses the disk of a learner whose data directory is not in the log yet. It joins again with a new one. No commit
/// depends on its log, unless it is about to become a voter.
bool member_changes::lose_a_newcomer(node::node& leading) {
  if (leading.the_raft().core().changing_members() || asked_and_waits()) return false;
  // A single voter may promote it before it notices the loss. Two voters survive the loss of neither.
  if (leading.the_raft().core().members().voters.size() < 2) return false;
  for (const node_id who : leading.the_raft().members().tracker().in_force().members.learners) {
    if (!cluster_.up(who) || leading.the_keyspace().state().members().recorded(who)) continue;
    ++counters_[counter::lost_newcomers];
    cluster_.expel(who, "its new disk is lost");
    return true;
  }
  return false;
}

/// If the lost disk was recorded nevertheless, perhaps after the node had joined again, the member must be replaced.
void member_changes::find_lost_newcomer() {
  const node_id leader = plan_.lost_newcomers_per_mille == 0 ? node_id() : cluster_.leader();
  if (!leader) return;
  node::node& n = cluster_.the_node(leader);
  if (!knows_directories(n)) return;
  for (const auto& [id, record] : n.the_raft().members().tracker().in_force().records) {
    if (id == without_machine) continue;
    const auto recorded = n.the_keyspace().state().members().recorded(id);
    const bool there = cluster_.up(id) && !cluster_.outside(id);
    if (!recorded || (there && cluster_.the_node(id).self().incarnation == *recorded)) continue;
    if (!there && !cluster_.outside(id)) continue; // it will return
    lost_ = id;
    lost_at_ = clock_.now();
    imposes_ = {};
    return;
  }
}

/// Replaces the lost member, and repeats that until the cluster confirms it.
void member_changes::bring_back() {
  if (!finishing_ && clock_.now() - lost_at_ < imposes_) return;
  if (!cluster_.outside(lost_)) {
    cluster_.expel(lost_, "it is replaced");
    return;
  }
  const node_id leader = cluster_.leader();
  if (!leader) return;
  node::node& n = cluster_.the_node(leader);
  if (!knows_directories(n)) return;
  if (!n.the_raft().members().tracker().in_force().records.contains(lost_) ||
      !n.the_keyspace().state().members().recorded(lost_)) {
    ++counters_[counter::replaced_disks]; // it may join again, or was removed
    lost_ = node_id();
    return;
  }
  client::member_change c = change_of(member_action::replace, lost_);
  if (const std::vector<node_id> spares = unused(); plan_.has_groups()) {
    if (n.the_raft().members().tracker().in_force().records.at(lost_).leaving) return;
    if (spares.empty()) return ask(change_of(member_action::remove, lost_));
    c.members[0].new_name = name_of(spares.front());
    c.members[0].address = address_of(spares.front());
  }
  ask(std::move(c));
}

void member_changes::ask(client::member_change c) {
  const node_id leader = cluster_.leader();
  if (!leader) return;
  asked_at_ = clock_.now();
  for (const node_id id : cluster_.ids())
    if (c.action == member_action::promote &&
        std::ranges::count(c.members, name_of(id), &client::member_spec::name) != 0)
      cluster_.machine_of(id).promoted_by_hand = true;
  clock_.record("members", leader.value(), static_cast<std::uint64_t>(c.action));
  if (clock_.trace().heeded())
    clock_.trace().tell(clock_.now(),
                        told::moment(told::topic::member, name_of(leader) + " is asked to " + text_of(c)));
  std::vector<node_id> staying = cluster_.the_node(leader).the_raft().members().tracker().in_force().members.voters;
  for (const client::member_spec& m : c.members)
    std::erase_if(staying, [&](node_id id) { return name_of(id) == m.name; });
  nemesis_.members_change(staying);
  asked_.push_back({leader, cluster_.starts(leader), std::make_shared<bool>(false)});
  cluster_.the_node(leader).call([this, leader, c = std::move(c),
                                  until = clock_.at_owner(leader.value(), clock_.now() + change_time_max),
                                  begun = asked_.back().begun, &n = cluster_.the_node(leader)](node::keyspace&) {
    *begun = true;
    node::member_admin& admin = n.the_control_plane().admin();
    const std::vector<node_id> before = n.the_raft().members().tracker().in_force().members.voters;
    const bool probed_before = admin.probed_voters() != nullptr;
    admin.change(c, until, [this](const node::member_answer& a) {
      if (clock_.trace().heeded())
        clock_.trace().tell(clock_.now(), told::moment(told::topic::member,
                                                       "change of members: " + (a.text.empty() ? "done" : a.text)));
      if (a.error == wire::request_errc::none) ++counters_[counter::member_changes];
    });
    if (admin.probed_voters() != nullptr && !probed_before) look_at_voters(leader, before, *admin.probed_voters());
  });
}

/// No change is forced. So after a change, a majority of the remaining voters must be running.
void member_changes::look_at_voters(node_id leader, const std::vector<node_id>& before,
                                    const std::vector<node_id>& now) {
  const coro::duration noticed = 2 * plan_.election_timeout() + 500ms;
  if (now == before || cluster_.disturbed(leader) + noticed > clock_.now()) return; // it may not know the change yet
  const auto gone = std::count_if(now.begin(), now.end(), [&](node_id id) { return cluster_.away_for(id) > noticed; });
  if (2 * static_cast<std::size_t>(gone) >= now.size())
    cluster_.complain("a change of members leaves " + std::to_string(now.size()) + " voters, and " +
                      std::to_string(gone) + " of them have been away for long");
}

bool member_changes::asked_and_waits() {
  std::erase_if(
      asked_, [this](const question& q) { return *q.begun || !cluster_.up(q.of) || cluster_.starts(q.of) != q.start; });
  return !asked_.empty() || std::ranges::any_of(cluster_.ids(), [this](node_id id) {
    return cluster_.up(id) && cluster_.the_node(id).the_control_plane().admin().probed_voters() != nullptr;
  });
}

void member_changes::transfer() {
  if (clock_.trace().heeded())
    clock_.trace().tell(clock_.now(), told::moment(told::topic::member, name_of(cluster_.leader()) +
                                                                            " is asked to hand the leadership over"));
  std::vector<node_id> others = cluster_.members();
  std::erase(others, cluster_.leader());
  nemesis_.members_change(others);
  node::node& n = cluster_.the_node(cluster_.leader());
  n.call(
      [this, &n, until = clock_.at_owner(cluster_.leader().value(), clock_.now() + change_time_max)](node::keyspace&) {
        n.the_control_plane().admin().transfer({}, until, [this](const node::member_answer& a) {
          if (a.error == wire::request_errc::none) ++counters_[counter::transfers];
        });
      });
}

/// A node that is away asks a member whether it may join, like serve --join, and continues with the leader that the
/// answer names.
void member_changes::poll_joins() {
  std::vector<node_id> up = cluster_.ids();
  std::erase_if(up, [this](node_id id) { return !cluster_.up(id) || cluster_.paused(id); });
  if (up.empty()) return;
  for (const node_id id : cluster_.ids()) {
    if (!cluster_.outside(id) || id == lost_) continue;
    const node_id leader = cluster_.leader();
    const node_id asked = leader && random_.below(4) != 0 ? leader : any_of(up);
    cluster_.the_node(asked).call([this, id, asked](node::keyspace& space) {
      const node::member_answer a =
          space.cluster().administration().members->join({.name = name_of(id), .address = address_of(id)});
      if (a.error != wire::request_errc::none || stopped_) return;
      if (cluster_.up(asked) && !cluster_.the_node(asked).the_raft().core().soft().serving)
        cluster_.complain(name_of(asked) + " lets " + name_of(id) + " join, although it does not lead");
      clock_.after(1ms, [this, id, told = node::introduction_from(a.reply)] {
        if (stopped_ || !cluster_.outside(id)) return;
        ++counters_[counter::joins];
        clock_.trace().tell(clock_.now(), told::moment(told::topic::member, name_of(id) + " joins"));
        cluster_.join(id, told);
      });
    });
  }
}

} // namespace quorumd::sim
