#include "tests/sim/lasting/degradation.hpp"

#include "daemon/cli/framework/troubles.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
/// A verdict counts once it has stood for so long.
constexpr coro::duration verdict_age = 6s;
} // namespace

degradation::degradation(client_host& h, counters& n)
    : host_(h)
    , clock_(h.clock())
    , cluster_(h.nodes())
    , plan_(cluster_.the_plan())
    , counters_(n)
    , random_(h.clock().random().fork(3003))
    , members_(cluster_.the_node(cluster_.leader()).the_raft().members().admin().in_force())
    // A probe may try three members without success.
    , stall_most_(12s + 10 * plan_.election_timeout() + 20 * plan_.lasting_sync())
    , probes_(h) {}

void degradation::run() {
  host_.wait(random_.between(coro::duration(1s), coro::duration(2s)));
  if (cluster_.leader() && random_.coin()) hand_over();
  if (!cluster_.wrong().empty()) return;
  begin();
  if (!watch(stall_most_)) return;
  const std::uint64_t before = terms();
  if (!watch(30s) || !can_commit_) return;
  // A back-off allows one more attempt to spread the leaders, and its reversal.
  if (const std::uint64_t now = terms(); now > before + 2 * plan_.group.groups)
    return host_.complain(situation_, std::to_string(now - before) + " more terms began within 30 s");
  if (!are_groups_together()) return host_.complain(situation_, "no member serves all groups");
  test_promise();
}

/// The fault then meets an election, or groups that are about to follow it.
void degradation::hand_over() {
  node::node& n = cluster_.the_node(cluster_.leader());
  n.call([&n](node::keyspace&) {
    n.the_raft().members().admin().transfer({}, n.group_loop().now() + 2s, [](const node::member_answer&) {});
  });
  host_.wait(random_.between(coro::duration(0ms), coro::duration(100ms)));
}

void degradation::begin() {
  std::vector<node_id> others = members_.members.voters;
  const node_id who = cluster_.leader() && random_.coin() ? cluster_.leader() : random_.pick(others);
  std::erase(others, who);
  const bool is_spare =
      others.size() >= 2 && std::ranges::any_of(others, [&](node_id id) { return !members_.records.at(id).witness; });
  situation_ = name_of(who) + " with a " + std::string(name_of(plan_.lasting));
  switch (plan_.lasting) {
  case lasting_fault::slow_disk:
    cluster_.slow_disk_for_good(who, plan_.lasting_sync());
    break;
  case lasting_fault::cut_link: {
    if (others.empty()) break;
    const node_id other = random_.pick(others);
    cluster_.network().block(who.value(), other.value());
    cluster_.network().block(other.value(), who.value());
    situation_ += " to " + name_of(other);
    can_commit_ = others.size() >= 2;
    break;
  }
  case lasting_fault::full_disk:
    cluster_.fill_disk(who, 24h);
    can_commit_ = is_spare;
    break;
  case lasting_fault::wrong_clock:
    clock_.set_calendar(who.value(), random_.coin() ? 0h : 24h * 365);
    break;
  case lasting_fault::none:
    break;
  }
  host_.note("from now on: " + situation_);
}

bool degradation::watch(coro::duration length) {
  for (const coro::time_point end = clock_.now() + length; clock_.now() < end && cluster_.wrong().empty();) {
    ask_status();
    host_.wait(1s);
    if (const std::string late = probes_.overdue_lease(stall_most_); !late.empty() && can_commit_)
      host_.complain(situation_, "a lease in " + late + " does not end");
    const probes::stall s = probes_.longest_stall();
    if (s.length <= stall_most_) continue;
    const std::string text = s.keyspace + " has taken no write for " + std::to_string(s.length / 1s) + " s";
    if (can_commit_) host_.complain(situation_, text);
    for (const auto& [id, v] : verdicts_)
      if (v.text.starts_with("healthy") && v.last + verdict_age > clock_.now())
        host_.complain(situation_, text + ", but " + name_of(id) + " says " + v.text);
  }
  return cluster_.wrong().empty();
}

void degradation::ask_status() {
  for (const node_id id : members_.members.voters) {
    const auto answered = [this, id](const std::vector<client::status_row>& rows) {
      verdict& v = verdicts_[id];
      v.last = clock_.now();
      if (const std::string text = cli::verdict_of(rows, name_of(id)); std::exchange(v.text, text) != text)
        v.since = v.last;
    };
    if (cluster_.up(id))
      cluster_.the_node(id).call([answered](node::keyspace& k) { k.cluster().collect_status(answered); });
  }
}

/// The sum of all groups' highest terms.
std::uint64_t degradation::terms() {
  std::map<group_id, term> highest;
  for (const node_id id : members_.members.voters)
    if (cluster_.up(id))
      for (const replica& r : replicas_of(cluster_.the_node(id)))
        highest[r.id] = std::max(highest[r.id], r.core.soft().term);
  std::uint64_t sum = 0;
  for (const auto& [group, t] : highest) sum += t.value();
  return sum;
}

bool degradation::are_groups_together() {
  const auto knows_all_leaders = [this](node_id id) {
    return cluster_.up(id) && std::ranges::all_of(replicas_of(cluster_.the_node(id)),
                                                  [](const replica& r) { return bool(r.core.soft().leader); });
  };
  return host_.until([&] { return std::ranges::any_of(cluster_.with_data(), knows_all_leaders); }, stall_most_);
}

void degradation::test_promise() {
  const auto promise = std::ranges::find_if(verdicts_, [this](const auto& one) {
    const verdict& v = one.second;
    return v.text.find("survives the loss") != std::string::npos && v.last - v.since >= verdict_age &&
           v.last + 2s > clock_.now();
  });
  if (promise == verdicts_.end()) return;
  const node_id lost = random_.pick(members_.members.voters);
  situation_ += ", and without " + name_of(lost) + " after '" + promise->second.text + "'";
  ++counters_[counter::tested_verdicts];
  cluster_.crash(lost, random_.coin(), 24h, "`status` says that the others do without it");
  watch(stall_most_ + 10s);
}

} // namespace quorumd::sim
