#include "tests/sim/timing/weather_trial.hpp"

#include "daemon/node/group/group.hpp"
#include "tests/sim/children.hpp"
#include "tests/sim/timing/cluster_weather.hpp"
#include "tests/sim/timing/steady_writer.hpp"

#include <algorithm>
#include <cstring>
#include <set>
#include <stdexcept>
#include <thread>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

plan plan_of_trial(const weather_trial& t) {
  plan p{.seed = t.seed, .weather = weather_options{.kind = t.kind}};
  p.wal.segment_bytes = std::size_t{1} << 20;
  p.wal.reserve_bytes = 65536;
  p.group.timing = t.timing;
  p.group.raft.election_ticks = static_cast<std::uint32_t>(t.election_timeout / p.group.tick);
  p.group.raft.heartbeat_ticks = std::clamp<std::uint32_t>(p.group.raft.election_ticks / 6, 1, 5);
  p.group.initial.keep_revisions = 100;
  p.group.snapshots.every_entries = 2000;
  if (t.kind != climate::narrow) return p;
  p.network.bytes_a_second = 100'000; // a snapshot takes more than a second
  p.network.write_max = 1400;
  p.group.snapshots.every_entries = 100;
  p.group.snapshots.trailing_entries = 0;
  p.group.transfers.delegate = false;
  return p;
}

class trial_run final : private cluster::listener {
 public:
  explicit trial_run(const weather_trial& t)
      : trial_(t)
      , plan_(plan_of_trial(t))
      , clock_(t.seed, false, 0s)
      , cluster_(clock_, plan_, counters_) {
    cluster_.add_listener(*this);
  }

  trial_figures run() {
    constexpr coro::duration look_every = 10ms;
    cluster_.boot_all();
    go_on(2s);
    figures_ = {.trials = 1};
    cluster_weather sky(clock_, cluster_, *plan_.weather);
    steady_writer writer(clock_, cluster_, 100ms, trial_.kind == climate::narrow ? 500 : 16);
    std::int64_t looks_with_leader = 0;
    for (coro::duration passed{}; passed < trial_.length && cluster_.wrong().empty(); passed += look_every) {
      go_on(look_every);
      const coro::duration patience = patience_of_followers();
      figures_.leaderless += patience == 0s ? look_every : 0s;
      figures_.detection += patience;
      figures_.last_detection = patience;
      looks_with_leader += patience == 0s ? 0 : 1;
    }
    figures_.detection /= std::max<std::int64_t>(looks_with_leader, 1);
    figures_.stalled = writer.stalled();
    const complaint wrong = cluster_.wrong();
    sky.stop();
    cluster_.shut_down();
    if (!wrong.empty()) throw std::runtime_error(wrong);
    if (trial_.kind == climate::narrow && !sent_slow_snapshots())
      throw std::runtime_error("the narrow line carried no snapshots that take a second");
    return figures_;
  }

 private:
  void go_on(coro::duration length) {
    const coro::time_point limit = clock_.now() + length;
    while (clock_.step(limit) || clock_.now() < limit) cluster_.after_step();
  }

  [[nodiscard]] bool sent_slow_snapshots() const {
    const std::uint64_t installed = counters_[counter::snapshots_installed];
    return installed != 0 && counters_[counter::snapshot_bytes_sent] >= installed * plan_.network.bytes_a_second;
  }

  /// The largest one; 0 if no leader serves that has a follower.
  [[nodiscard]] coro::duration patience_of_followers() {
    const node_id leader = cluster_.leader();
    if (!leader || !cluster_.the_node(leader).the_raft().soft().serving) return 0s;
    coro::duration most{};
    for (const node_id id : cluster_.ids())
      if (id != leader && cluster_.up(id) && cluster_.the_node(id).the_raft().soft().leader == leader)
        most = std::max<coro::duration>(most, cluster_.the_node(id).the_raft().timing().patience);
    return most;
  }

  void node_gone(node_id) override {}
  void role_changed(node_id id, raft::role now) override {
    if (now == raft::role::pre_candidate) impatient_.insert(id);
    if (now == raft::role::leader && impatient_.contains(id)) ++figures_.false_elections;
    if (now == raft::role::leader || now == raft::role::follower) impatient_.erase(id);
  }

  const weather_trial trial_;
  const plan plan_;
  counters counters_;
  scheduler clock_;
  cluster cluster_;
  std::set<node_id> impatient_; ///< a hand-over needs no pre-vote
  trial_figures figures_;
};

} // namespace

void trial_figures::add(const trial_figures& other) {
  trials += other.trials;
  false_elections += other.false_elections;
  leaderless += other.leaderless;
  stalled += other.stalled;
  detection += other.detection;
  last_detection += other.last_detection;
}

trial_figures run_trials(const std::vector<weather_trial>& trials) {
  children processes;
  trial_figures sum;
  for (std::size_t next = 0; next < trials.size() || processes.running() != 0;) {
    for (; next < trials.size() && processes.running() < std::max(1U, std::thread::hardware_concurrency()); ++next)
      processes.start(trials[next].seed, [&t = trials[next]](int out) {
        const trial_figures f = trial_run(t).run();
        write_all(out, &f, sizeof f);
      });
    for (const ended_child& c : processes.wait()) {
      trial_figures f;
      if (!c.why.empty() || c.output.size() != sizeof f)
        throw std::runtime_error("the trial of seed " + std::to_string(c.tag) + " failed: " + c.why);
      std::memcpy(&f, c.output.data(), sizeof f);
      sum.add(f);
    }
  }
  return sum;
}

} // namespace quorumd::sim
