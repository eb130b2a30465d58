#include "tests/sim/lasting/degradation.hpp"

#include "daemon/health/assessment.hpp"
#include "daemon/node/control/control_plane.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
/// A verdict counts once it has stood for so long.
constexpr coro::duration verdict_age = 6s;
/// A narrow uplink has so much for each other member.
constexpr std::size_t narrow_bytes_a_second = 200'000;

bool promises_to_survive(const std::string& verdict, const std::vector<client::status_row>& rows, node_id lost) {
  const client::hotstuff_report* const h = health::hotstuff_in(rows);
  if (h == nullptr) return verdict.contains("survives the loss");
  const auto seat = std::ranges::find(h->seats, name_of(lost), &client::seat_row::name);
  return verdict.contains("survives a ") && seat != h->seats.end() && h->faulty() + seat->weight <= h->tolerated();
}
} // namespace

degradation::degradation(client_host& h, counters& n)
    : host_(h)
    , clock_(h.clock())
    , cluster_(h.nodes())
    , plan_(cluster_.the_plan())
    , counters_(n)
    , random_(h.clock().random().fork(3003))
    , voters_(cluster_.voters())
    , value_bytes_(plan_.lasting != lasting_fault::narrow_uplinks ? plan_.load.value_bytes_max
                   : plan_.small_quota                            ? 100'000
                                                                  : 1'000'000)
    , transfer_time_(coro::duration(1s) * 4 * value_bytes_ / narrow_bytes_a_second)
    // A probe may try three members without success.
    , stall_most_(12s + 10 * plan_.election_timeout() + 20 * plan_.lasting_sync() + 3 * transfer_time_ +
                  plan_.view_changes_most() / 6)
    , probes_(h) {}

bool degradation::run() {
  host_.wait(random_.between(coro::duration(1s), coro::duration(2s)));
  if (!plan_.charter && cluster_.leader() && random_.coin()) hand_over();
  if (!cluster_.wrong().empty()) return false;
  begin();
  const work_meter work(cluster_, probes_);
  for (int n = 0; n != 4; ++n)
    probes_.put(random_.pick(cluster_.with_data()), value_bytes_, 3s + 4 * plan_.lasting_sync() + 2 * transfer_time_);
  if (!watch(stall_most_ - 3 * transfer_time_) || !await_progress()) return false;
  const std::uint64_t before = cluster_.leaderships();
  transfers_ = 0;
  // Groups and rows of weights move every few seconds.
  const std::chrono::seconds at_rest = plan_.has_groups() || plan_.charter ? 30s : 15s;
  if (!watch(at_rest) || !can_commit_ || !await_progress()) return false;
  // A back-off allows one more attempt to spread the leaders, and its reversal. HotStuff's members lead in turn, and
  // each row of weights begins anew.
  const std::uint64_t terms_an_election =
      plan_.log_worker.most > plan_.election_timeout() / 2 ? 3 : 1; // slow votes split
  const std::uint64_t rows = plan_.charter ? 30 : 0;
  if (const std::uint64_t now = cluster_.leaderships();
      now > before + (2 + transfers_) * terms_an_election * plan_.group.groups + rows)
    host_.complain(situation_,
                   std::to_string(now - before) + " more terms began within " + std::to_string(at_rest.count()) + " s");
  host_.complain(situation_, work.check());
  if (plan_.lasting == lasting_fault::wrong_clock)
    for (const auto& [id, v] : verdicts_) host_.complain(situation_, v.wrong_skew);
  if (!plan_.charter && !are_groups_together()) host_.complain(situation_, "no member serves all groups");
  return cluster_.wrong().empty();
}

/// The fault then meets an election, or groups that are about to follow it.
void degradation::hand_over() {
  ++transfers_;
  node::node& n = cluster_.the_node(cluster_.leader());
  n.call([&n](node::keyspace&) {
    n.the_control_plane().admin().transfer({}, n.group_loop().now() + 2s, [](const node::member_answer&) {});
  });
  host_.wait(random_.between(coro::duration(0ms), coro::duration(100ms)));
}

/// A start must succeed with the member's reserve alone.
void degradation::restart_without_room(node_id who) {
  cluster_.crash(who, false, 24h, "it restarts on its full disk");
  if (!host_.until([&] { return cluster_.down(who); }, 10s)) return host_.complain(situation_, "it does not end");
  cluster_.disk(who).set_capacity(cluster_.disk(who).used_bytes());
  cluster_.come_back(who);
  if (!cluster_.up(who)) host_.complain(situation_, "it does not start");
}

void degradation::begin() {
  std::vector<node_id> others = voters_;
  const node_id who = cluster_.leader() && random_.coin() ? cluster_.leader() : random_.pick(others);
  std::erase(others, who);
  const bool is_spare = others.size() >= 2 && std::ranges::any_of(others, [&](node_id id) {
                          return std::ranges::count(cluster_.with_data(), id) != 0;
                        });
  situation_ = name_of(who) + " with a " + std::string(name_of(plan_.lasting));
  switch (plan_.lasting) {
  case lasting_fault::slow_disk:
    // Some disks are too slow for any client, and `status` must know that.
    cluster_.slow_disk_for_good(who, is_spare && random_.below(4) == 0 ? 10s : plan_.lasting_sync());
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
    if (random_.below(3) == 0) restart_without_room(who);
    can_commit_ = is_spare;
    break;
  case lasting_fault::wrong_clock:
    set_wrong_clocks(who);
    break;
  case lasting_fault::narrow_uplinks: {
    network_options o = cluster_.network().options();
    // A heartbeat waits for the buffer, which also holds the bytes in transit.
    o.buffer_bytes = 8192 + static_cast<std::size_t>(narrow_bytes_a_second * o.delay_most / 1s);
    cluster_.network().set_options(o);
    cluster_.network().limit_uplinks(cluster_.ids().back().value(),
                                     narrow_bytes_a_second * (cluster_.members().size() - 1));
    situation_ = "narrow uplinks";
    break;
  }
  case lasting_fault::unread:
    reader_.emplace(host_, random_.pick(cluster_.with_data()), stall_most_).begin();
    situation_ = "a client that stops reading";
    break;
  case lasting_fault::other_settings:
    settings_.emplace(host_, who).begin();
    break;
  case lasting_fault::moving_leader:
    situation_ = "a leader that moves all the time";
    break;
  case lasting_fault::none:
    break;
  }
  clock_.trace().tell(clock_.now(), told::moment(told::topic::phase, "from now on: " + situation_));
}

bool degradation::watch(coro::duration length) {
  for (const coro::time_point end = clock_.now() + length; clock_.now() < end && cluster_.wrong().empty();) {
    if (plan_.lasting == lasting_fault::moving_leader && cluster_.leader() && random_.below(3) == 0) hand_over();
    ask_status();
    host_.wait(1s);
    if (const std::string late = probes_.overdue_lease(stall_most_); !late.empty() && can_commit_)
      host_.complain(situation_, "a lease in " + late + " does not end");
    const probes::stall s = probes_.longest_stall();
    if (s.length <= stall_most_) continue;
    const std::string text = s.what + " has waited for a commit for " + std::to_string(s.length / 1s) + " s";
    for (const auto& [id, v] : verdicts_)
      if (v.text.starts_with("healthy") && v.last + verdict_age > clock_.now())
        host_.complain(situation_, text + ", but " + name_of(id) + " says " + v.text);
    if (can_commit_) host_.complain(situation_, text);
  }
  return cluster_.wrong().empty();
}

void degradation::ask_status() {
  full_disks_asked_ = counters_[counter::full_disks];
  for (const node_id id : voters_) {
    const auto answered = [this, id](const std::vector<client::status_row>& rows) {
      verdict& v = verdicts_[id];
      v.last = clock_.now();
      v.text = health::verdict_of(rows, name_of(id));
      v.wrong_skew = wrong_skew(rows, id);
      check_silence(v, rows);
      for (const node_id voter : voters_)
        if (promises_to_survive(v.text, rows, voter))
          v.spare_since.try_emplace(voter, v.last);
        else
          v.spare_since.erase(voter);
    };
    if (cluster_.up(id))
      cluster_.the_node(id).call([answered](node::keyspace& k) { k.cluster().collect_status(answered); });
  }
}

/// On a long or narrow link, a sound member answers late too.
void degradation::check_silence(verdict& v, const std::vector<client::status_row>& rows) {
  if (plan_.lasting != lasting_fault::full_disk || plan_.network.delay_most > 50ms || plan_.network.bytes_a_second != 0)
    return;
  for (const client::status_row& r : rows)
    if (r.error.empty())
      v.silent_since.erase(r.id);
    else if (v.last - v.silent_since.try_emplace(r.id, v.last).first->second > 2 * verdict_age &&
             v.text.starts_with("healthy"))
      host_.complain(situation_, r.name + " has long stopped answering, but a member says " + v.text);
}

std::string degradation::wrong_skew(const std::vector<client::status_row>& rows, node_id asked) const {
  std::vector<std::int64_t> medians; // each row implies one
  for (const node_id id : voters_)
    if (const auto r = std::ranges::find(rows, name_of(id), &client::status_row::name);
        r != rows.end() && r->error.empty())
      medians.push_back(static_cast<std::int64_t>(clock_.clock_of(id.value()).calendar_ms()) - r->clock_skew_ms);
  const std::int64_t error_ms = medians.empty() ? 0 : std::ranges::max(medians) - std::ranges::min(medians);
  if (error_ms < 2000) return {};
  return "the status of " + name_of(asked) + " misjudges a clock by " + std::to_string(error_ms) + " ms";
}

bool degradation::await_progress() {
  const coro::time_point began = clock_.now();
  while (can_commit_ && probes_.longest_stall().length >= clock_.now() - began)
    if (!watch(1s)) return false;
  return true;
}

/// Other members may have had the same error before, until somebody repaired it.
void degradation::set_wrong_clocks(node_id last) {
  const std::chrono::milliseconds error =
      random_.pick(std::array<std::chrono::milliseconds, 4>{-10min, 1h, 24h, 24h * 365});
  for (std::uint64_t left = random_.below(3);; --left) {
    const node_id who = left == 0 ? last : random_.pick(voters_);
    const std::chrono::milliseconds right = std::chrono::milliseconds(clock_.clock_of(who.value()).calendar_ms()) -
                                            std::chrono::floor<std::chrono::milliseconds>(clock_.elapsed());
    clock_.set_calendar(who.value(), right + error);
    probes_.put(who, 1, 3s + 4 * plan_.lasting_sync());
    if (left == 0) return;
    host_.note(name_of(who) + " has a wrong clock for a second");
    host_.wait(1s);
    clock_.set_calendar(who.value(), right);
  }
}

bool degradation::are_groups_together() {
  const auto knows_all_leaders = [this](node_id id) {
    return cluster_.up(id) && std::ranges::all_of(replicas_of(cluster_.the_node(id)),
                                                  [](const replica& r) { return bool(r.core.soft().leader); });
  };
  return host_.until([&] { return std::ranges::any_of(cluster_.with_data(), knows_all_leaders); }, stall_most_);
}

void degradation::test_promise() {
  // The weights of a charter rotate, and a verdict speaks of the present row.
  const coro::duration age = plan_.charter ? 25s : verdict_age;
  const node_id lost = random_.pick(voters_);
  // The verdicts are a second old. If a disk has filled since, the members must be asked again.
  if (counters_[counter::full_disks] != full_disks_asked_ && !watch(1s)) return;
  const auto promise = std::ranges::find_if(verdicts_, [&](const auto& one) {
    const verdict& v = one.second;
    return v.spare_since.contains(lost) && v.last - v.spare_since.at(lost) >= age && v.last + 2s > clock_.now();
  });
  if (promise == verdicts_.end()) return;
  situation_ += ", and without " + name_of(lost) + " after '" + promise->second.text + "'";
  ++counters_[counter::tested_verdicts];
  cluster_.crash(lost, random_.coin(), 24h, "`status` says that the others do without it");
  if (watch(5s)) await_progress();
}

} // namespace quorumd::sim
