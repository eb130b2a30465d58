#include "tests/sim/run.hpp"
#include "tests/sim/usage/inspector.hpp"
#include "tests/sim/usage/lock_contenders.hpp"
#include "tests/sim/usage/routed_tenants.hpp"

#include "daemon/node/control/control_plane.hpp"
#include "tests/sim/archives.hpp"
#include "tests/sim/backups.hpp"
#include "tests/sim/checkers/linearizability.hpp"
#include "tests/sim/children.hpp"
#include "tests/sim/clients.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/drills.hpp"
#include "tests/sim/etcd/informers.hpp"
#include "tests/sim/hotstuff/attrition.hpp"
#include "tests/sim/hotstuff/auditor.hpp"
#include "tests/sim/hotstuff/charter_change.hpp"
#include "tests/sim/keyspaces/keyspace_load.hpp"
#include "tests/sim/lasting/degradation.hpp"
#include "tests/sim/lease_cycles.hpp"
#include "tests/sim/member_changes.hpp"
#include "tests/sim/nemesis.hpp"
#include "tests/sim/operator_acts.hpp"
#include "tests/sim/quota_filler.hpp"
#include "tests/sim/renewals.hpp"
#include "tests/sim/sites/sites.hpp"
#include "tests/sim/standby/tenant_move.hpp"
#include "tests/sim/tenants.hpp"
#include "tests/sim/timing/cluster_weather.hpp"
#include "tests/sim/timing/timing_drills.hpp"
#include "tests/sim/watchers.hpp"
#include "tests/support/planted_bug.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <utility>
#include <vector>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

class run final : private cluster::listener {
 public:
  run(const run_spec& s, const run_options& o, fault_script faults)
      : planted_(s.mutant.empty() ? bug::none : *find_mutant(s.mutant))
      , seeds_(s.seed)
      , plan_(plan_of(s))
      , options_(o)
      , script_(std::move(faults))
      , clock_(s.seed, o.print, plan_.step_cost)
      , cluster_(clock_, plan_, counters_)
      , renewals_(clock_, cluster_, counters_)
      , cycles_(clock_, cluster_, counters_)
      , clients_(clock_, cluster_, renewals_, plan_, counters_)
      , watchers_(clock_, cluster_, plan_, counters_)
      , informers_(clock_, cluster_, plan_, counters_)
      , nemesis_(clock_, cluster_, plan_, script_, counters_)
      , changes_(clock_, cluster_, nemesis_, plan_, script_, counters_) {
    clock_.trace().set_told_to(o.tell);
    clock_.set_visit_cost(plan_.visit_cost);
    clock_.set_coverage(coverage_);
    cluster_.add_listener(*this);
    host_.emplace(clock_, cluster_, std::bind_front(&run::poll, this));
    if (plan_.load.keyspaces != 0) keyspaces_.emplace(*host_, records_);
    if (plan_.charter && plan_.charter->next) add<charter_change>(*plan_.charter->next);
    if (plan_.charter && plan_.charter->asks_receipts) add<auditor>();
    if (plan_.small_quota) add<quota_filler>();
    if (plan_.locks) add<lock_contenders>();
    if (plan_.routes) add<routed_tenants>(records_);
    if (plan_.maintenance) add<inspector>();
    if (plan_.archives) add<archives>();
    if (plan_.links) sites_ = &add<sites>(script_);
    if (plan_.standby) add<tenant_move>(script_);
  }

  run_result result() {
    std::optional<drills> practice;
    std::optional<timing_drills> timing_practice;
    if (plan_.load.drills) {
      cluster_.boot_all();
      practice.emplace(clock_, cluster_, plan_, std::bind_front(&run::until, this)).run();
      end_coverage();
    } else if (plan_.load.timing_drills) {
      cluster_.boot_all();
      timing_practice.emplace(clock_, cluster_, plan_, std::bind_front(&run::until, this)).run();
      end_coverage();
    } else if (plan_.load.flood) {
      cluster_.boot_all();
      keyspaces_->flood();
      end_coverage();
    } else {
      trouble();
      if (good()) recovery();
      if (good()) end();
      if (good() && plan_.lasting != lasting_fault::none) degrade();
      if (good() && plan_.act != operator_act::none && begin_last_phase("the operator acts"))
        acts_.emplace(*host_, records_).run();
      if (good() && plan_.charter && plan_.charter->loses_members && begin_last_phase("members fail for good"))
        attrition_.emplace(*host_).run();
    }
    host_.reset();
    run_result r;
    cluster_.gather(counters_);
    clients_.gather(counters_);
    r.complaint = cluster_.wrong();
    r.counts = counters_;
    r.faults = faults_met();
    r.hash = clock_.trace().hash();
    r.events = clock_.trace().events();
    r.steps = clock_.steps();
    r.virtual_time = clock_.elapsed();
    if (options_.keep_history) r.history = clients_.history();
    clock_.trace().set_told_to({}); // later events do not belong to the run
    clients_.stop();
    renewals_.stop();
    cycles_.stop();
    watchers_.stop();
    nemesis_.stop();
    changes_.stop();
    if (weather_) weather_->stop();
    if (users_) users_->stop();
    cluster_.shut_down();
    for (const auto& w : workloads_) w->shut_down();
    return r;
  }

 private:
  template <class Workload, class... Arguments>
  Workload& add(Arguments&... a) {
    return static_cast<Workload&>(*workloads_.emplace_back(std::make_unique<Workload>(*host_, a...)));
  }
  /// Without those that the cluster is known not to have noticed.
  [[nodiscard]] fault_set faults_met() const {
    fault_set met = script_.kinds();
    if (counters_[counter::full_disks] == 0) met &= ~bit_of(fault_kind::full_disk);
    if (counters_[counter::failed_syncs] == 0) met &= ~bit_of(fault_kind::failing_sync);
    if (counters_[counter::crashes_within_a_write] == 0) met &= ~bit_of(fault_kind::crash_within_write);
    if (counters_[counter::charters] != 0) met |= bit_of(fault_kind::change);
    if (degradation_ && degradation_->had_effect()) met |= bit_of(plan_.lasting);
    if (acts_ && acts_->had_effect()) met |= bit_of(plan_.act);
    return met;
  }
  [[nodiscard]] bool good() const { return cluster_.wrong().empty(); }
  void tell(const char* what) { clock_.trace().tell(clock_.now(), told::moment(told::topic::phase, what)); }

  /// Runs until the condition is true, or until the time is up. Returns whether it is true.
  bool until(const std::function<bool()>& condition, coro::duration at_most) {
    const coro::time_point limit = clock_.now() + at_most;
    while (good() && !condition()) {
      const bool more = clock_.step(limit);
      cluster_.after_step();
      for (const auto& w : workloads_) w->after_step();
      if (coverage_ != nullptr) look_at_coverage();
      if (!more && clock_.now() >= limit) return condition();
    }
    return good();
  }
  /// Like until(), for a condition that is too expensive for every step.
  bool poll(const std::function<bool()>& condition, coro::duration at_most) {
    const coro::time_point limit = clock_.now() + at_most;
    while (good() && !condition()) {
      if (clock_.now() >= limit) return false;
      go_on(std::min<coro::duration>(limit - clock_.now(), 10ms));
    }
    return good();
  }
  /// Called often enough to know when something was new, and before the compiler's 8-bit counters overflow.
  void look_at_coverage() {
    if (clock_.elapsed() < look_again_) return;
    look_again_ = clock_.elapsed() + 5ms;
    coverage_->situation(clock_.elapsed(), cluster_.situation());
    coverage_->look(clock_.elapsed());
  }
  void go_on(coro::duration length) {
    until([] { return false; }, length);
  }

  /// Replaces the random numbers at the planned moments. The state of the run stays.
  void take_turns(const seeds& s) {
    for (const auto& [ms, number] : s.all_turns())
      clock_.after(std::chrono::milliseconds(ms), [this, next = number] {
        clock_.turn(next);
        cluster_.network().draw_anew();
        nemesis_.draw_anew();
        changes_.draw_anew();
      });
  }

  void trouble() {
    if (clock_.trace().printing()) clock_.trace().note(clock_.now(), features_of(plan_) + ": " + describe(plan_));
    cluster_.boot_all();
    if (plan_.weather) weather_.emplace(clock_, cluster_, *plan_.weather);
    const coro::time_point end = clock_.now() + plan_.trouble;
    nemesis_.start();
    changes_.start();
    take_turns(seeds_);
    clock_.after(plan_.trouble / 9, [this] { some_leave(); });
    if (plan_.load.users) users_.emplace(clock_, cluster_, counters_);
    start_clients(plan_.trouble, end);
    go_on(end - clock_.now());
    end_coverage();
  }

  /// With users, the clients wait for root's token.
  void start_clients(coro::duration wait_most, coro::time_point end) {
    has_clients_ = until([this] { return !users_ || !cluster_.root_token().empty(); }, wait_most);
    if (!has_clients_) return;
    clients_.start();
    if (plan_.load.leases != 0 && plan_.load.fixed_lease) cycles_.start();
    watchers_.start();
    informers_.start();
    if (keyspaces_) keyspaces_->start(end);
    if (plan_.load.backups) host_->spawn([&] { return backups_.emplace(*host_, records_, counters_).work(end); });
    for (const auto& w : workloads_) w->start(std::max(end, clock_.now()));
  }

  /// The rest is similar in all runs.
  void end_coverage() {
    if (coverage_ != nullptr) coverage_->end(clock_.elapsed(), counters_);
    clock_.set_coverage(coverage_ = nullptr);
  }

  /// Some members leave, including the leader.
  void some_leave() {
    node_id next = cluster_.leader() ? cluster_.leader() : node_id(1);
    for (std::uint64_t n = 0; n < plan_.absent; ++n) {
      cluster_.crash(next, false, 1h, "it is away");
      next = node_id(next.value() % plan_.nodes + 1);
    }
  }

  void recovery() {
    nemesis_.stop();
    changes_.finish();
    if (weather_) weather_->stop();
    cluster_.heal();
    clients_.go_on(4000);
    tell("all faults are healed");
    if (users_) users_->stop();
    // An election and a write need several syncs.
    const coro::duration syncs = 20 * plan_.log_worker.most + plan_.view_changes_most();
    if (!poll([&] { return cluster_.leader() && all_up(); }, 10 * plan_.election_timeout() + 2s + syncs))
      cluster_.complain("no leader within ten election timeouts after everything was healed");
    if (!has_clients_) start_clients(60s, clock_.now());
    const std::uint64_t before = clients_.acknowledged_writes();
    if (!until([&] { return clients_.acknowledged_writes() > before; }, 10 * plan_.election_timeout() + 5s + syncs))
      cluster_.complain("no write was acknowledged within twenty election timeouts after everything was healed");
    until([&] { return clients_.acknowledged_writes() >= acknowledged_min; }, 10s + 3 * syncs);
    if (good()) calm();
  }

  /// Ends all disturbances, so the leader must keep leading.
  void calm() {
    cluster_.calm();
    if (plan_.charter) return; // its members lead in turn
    const auto quiet = [&] {
      const node_id leader = cluster_.leader();
      return leader && !changes_.has_lost() && !cluster_.the_node(leader).the_raft().core().changing_members() &&
             cluster_.the_node(leader).the_control_plane().admin().probed_voters() == nullptr && !may_yield(leader);
    };
    if (!until(quiet, 20s)) return;           // the final checks find the error
    go_on(2 * plan_.election_timeout() + 1s); // the longest possible disk stall at this point
    const node_id behind = good() && quiet() ? leave_one_behind() : node_id();
    if (good() && behind && !quiet()) cluster_.come_back(behind);
    if (!good() || !quiet()) return;
    const node_id leader = cluster_.leader();
    const term led = cluster_.the_node(leader).the_raft().soft().term;
    tell("the calm phase begins");
    cluster_.expect_quiet();
    if (behind) bring_back(behind, leader);
    go_on(plan_.calm);
    if (!good()) return;
    const bool leads = cluster_.leader() == leader && cluster_.the_node(leader).the_raft().soft().term == led;
    if (!leads) cluster_.complain("n" + std::to_string(leader.value()) + " lost the leadership of a calm cluster");
  }

  /// Whether another voter's disk is so much faster that the leader hands over to it.
  [[nodiscard]] bool may_yield(node_id leader) {
    const coro::duration own = plan_.log_worker_of(leader).most;
    const std::vector<node_id>& voters = core(leader).members().voters;
    return own > plan_.election_timeout() / 2 &&
           std::any_of(voters.begin(), voters.end(), [&](node_id v) { return plan_.log_worker_of(v).most < own; });
  }

  [[nodiscard]] const raft::core& core(node_id id) { return cluster_.the_node(id).the_raft().core(); }

  /// On slow lines, keeps one member away until it needs a snapshot or much of the log. Returns that member, or 0.
  node_id leave_one_behind() {
    const node_id leader = cluster_.leader();
    std::vector<node_id> voters = core(leader).members().voters;
    if (plan_.network.bytes_a_second == 0 || voters.size() < 3 || !all_up()) return {};
    std::erase(voters, leader);
    const node_id who = voters[clock_.random().fork(8).below(voters.size())];
    const log_index last = core(who).last_index();
    cluster_.crash(who, false, 1h, "it is left behind");
    const auto needs_one = [&] { return cluster_.leader() != leader || core(leader).first_index() > last.next(); };
    until([&] { return cluster_.down(who) && needs_one(); }, 5s);
    return who;
  }

  /// It receives them on the line with its leader's heartbeats.
  void bring_back(node_id who, node_id leader) {
    cluster_.come_back(who);
    cluster_.calm(); // also ends faults of its disk
    const log_index known = core(leader).commit();
    until([&] { return cluster_.leader() != leader || (cluster_.up(who) && core(who).commit() >= known); }, 10s);
  }

  [[nodiscard]] bool all_up() const {
    const std::vector<node_id> members = cluster_.members();
    return std::all_of(members.begin(), members.end(), [this](node_id id) { return cluster_.up(id); });
  }

  /// The log can outrun a snapshot in transit, so that a second one follows. On a wide network, the sender's one
  /// worker reads each slice for each receiver in a job, and each window takes a round trip. On a narrow one, the
  /// receiver's jobs add to the line's time. A job or a delay takes half of its limit on average.
  [[nodiscard]] coro::duration snapshot_transfer_time() {
    std::uint64_t bytes = 0;
    for (const node_id id : cluster_.members())
      if (cluster_.up(id)) bytes = std::max(bytes, cluster_.the_node(id).the_keyspace().store().stored_bytes());
    const coro::duration job = plan_.snapshot_worker.most / 2;
    const std::uint64_t receivers = cluster_.members().size() - 1;
    if (plan_.network.bytes_a_second == 0)
      return job * static_cast<std::int64_t>(receivers * bytes / plan_.group.transfers.slice_bytes) +
             plan_.network.delay_most * static_cast<std::int64_t>(bytes / plan_.group.transfers.window_bytes);
    return std::chrono::milliseconds(1000 * bytes / plan_.network.bytes_a_second) +
           job * static_cast<std::int64_t>(bytes / plan_.group.snapshots.slice_bytes);
  }

  void end() {
    network_options whole = cluster_.network().options();
    whole.short_per_mille = 0; // the rest is mostly heartbeats, and pieces of them only cost time
    whole.read_max = std::max<std::size_t>(whole.read_max, 1000);
    whole.write_max = std::max<std::size_t>(whole.write_max, 1000);
    cluster_.network().set_options(whole);
    clients_.stop();
    renewals_.stop();
    cycles_.stop();
    watchers_.settle();
    informers_.settle();
    if (!until([&] { return clients_.idle() && renewals_.idle(); }, 10s + clients_.operation_most()))
      cluster_.complain("a client waits for ever");
    // With a small window and a long line, a client reads only a hundred kilobytes a second.
    if (!poll([&] { return informers_.why_behind().empty(); }, 400s)) cluster_.complain(informers_.why_behind());
    informers_.leave();
    if (users_ && !poll([&] { return users_->idle(); }, 60s)) cluster_.complain("the administrator waits for ever");
    host_->finish("a client or an operator");
    for (const auto& w : workloads_)
      if (good()) w->finish();
    if (good() && keyspaces_) keyspaces_->expect_service();
    // Requests that clients gave up before their deadline must be answered by then.
    if (!until([&] { return cluster_.why_ports_hold().empty(); }, 10s)) cluster_.complain(cluster_.why_ports_hold());
    if (good()) leases_end();
    if (!poll([&] { return cluster_.why_not_settled().empty(); },
              20s + plan_.view_changes_most() + 2 * snapshot_transfer_time()))
      cluster_.complain("the nodes do not agree after everything was healed: " + cluster_.why_not_settled());
    // One node at a time: each probes with reads of its own, and on a slow network those of several always overlap.
    for (const node_id id : cluster_.ids())
      if (good() && !until([&] { return cluster_.why_node_holds(id).empty(); }, 5s + 20 * plan_.log_worker.most))
        cluster_.complain("memory is not given back: " + cluster_.why_node_holds(id));
    if (good() && !until([&] { return watchers_.why_behind().empty(); }, 10s))
      cluster_.complain(watchers_.why_behind());
    if (!good()) return;
    clients_.read_everywhere();
    until([&] { return clients_.idle(); }, 10s);
    if (!good()) return;
    if (clients_.acknowledged_writes() < acknowledged_min)
      cluster_.complain("only " + std::to_string(clients_.acknowledged_writes()) + " writes were acknowledged");
    linearizability_options o;
    o.guesses = clients_.made_by();
    const kv::settings& kept = plan_.group.initial;
    o.compacts_itself = kept.keep_revisions != 0 || kept.keep_for_ms != 0 || plan_.links ||
                        kept.history_bytes_max < kv::settings().history_bytes_max;
    const judgement j = check_linearizable(clients_.history(), std::move(o));
    counters_[counter::searched_revisions] += j.explored;
    if (j.is != judgement::verdict::linearizable && clock_.trace().printing())
      for (const operation& op : clients_.history()) clock_.trace().note(clock_.now(), describe(op));
    if (j.is == judgement::verdict::violation) cluster_.complain("not linearizable: " + j.why);
    if (j.is == judgement::verdict::undecided) cluster_.complain("linearizability is undecided: " + j.why);
  }

  bool begin_last_phase(const char* what) {
    watchers_.stop();
    changes_.stop();
    cluster_.expect_quiet(false);
    tell(what);
    if (!until([&] { return bool(cluster_.leader()); }, 10s + plan_.view_changes_most()))
      cluster_.complain("no leader before the last phase");
    return good();
  }

  void degrade() {
    if (!begin_last_phase("the phase with a lasting fault begins") || !degradation_.emplace(*host_, counters_).run())
      return;
    if (sites_ != nullptr) sites_->resume();
    if (good()) degradation_->test_promise();
  }

  /// Lets the leases expire without renewals.
  void leases_end() {
    constexpr coro::duration ttl_most = 3s; // leases with a longer time to live are not awaited
    const lease_checker& leases = cluster_.changes().leases();
    const coro::duration syncs = 4 * plan_.log_worker.most; // the last grant and its end each wait for two
    if (!poll([&] { return leases.first_standing(ttl_most) == 0; },
              ttl_most + plan_.election_timeout() + 1s + syncs + plan_.view_changes_most()))
      cluster_.complain("lease " + std::to_string(leases.first_standing(ttl_most)) +
                        " stands, and its time was over long ago");
  }

  void node_gone(node_id id) override {
    clients_.node_gone(id);
    renewals_.node_gone(id);
    cycles_.node_gone(id);
    watchers_.node_gone(id);
  }
  void role_changed(node_id id, raft::role now) override {
    nemesis_.role_changed(id, now);
    if (now == raft::role::leader) renewals_.leads(id);
  }

  const planted_bug planted_; // set before everything that it may affect
  const seeds seeds_;
  const plan plan_;
  const run_options& options_;
  coverage* coverage_ = options_.coverage; ///< while the run is measured
  coro::duration look_again_{};
  fault_script script_;
  counters counters_;
  scheduler clock_;
  cluster cluster_;
  renewals renewals_;
  lease_cycles cycles_;
  clients clients_;
  watchers watchers_;
  etcd::informers informers_;
  nemesis nemesis_;
  member_changes changes_;
  std::optional<cluster_weather> weather_;
  std::optional<tenants> users_;
  bool has_clients_ = false;
  std::vector<std::unique_ptr<workload>> workloads_;
  sites* sites_ = nullptr; ///< one of them
  keyspace_records records_;
  std::optional<keyspace_load> keyspaces_;
  std::optional<backups> backups_;
  std::optional<operator_acts> acts_;
  std::optional<degradation> degradation_;
  std::optional<attrition> attrition_;
  std::optional<client_host> host_; ///< ends first, because its tasks use the members above
};

} // namespace

plan plan_of(const run_spec& s) {
  plan p = draw_plan(s.seed);
  s.changed.apply(p);
  return p;
}

run_result run_seed(const run_spec& s, const run_options& o, std::vector<fault> earlier) {
  run r(s, o, s.changed.any() ? fault_script(std::move(earlier), s.changed.without) : fault_script(o.on_fault));
  return r.result();
}

std::vector<fault> faults_of(const seeds& s, const std::string& mutant) {
  children processes;
  processes.start(0, [&](int out) {
    run_options o;
    o.on_fault = [out](const fault& f) { write_all(out, &f, sizeof f); };
    (void)run_seed({s, mutant, {}}, o);
  });
  std::vector<ended_child> ended;
  while (ended.empty()) ended = processes.wait();
  std::vector<fault> all(ended.front().output.size() / sizeof(fault));
  std::memcpy(all.data(), ended.front().output.data(), all.size() * sizeof(fault));
  return all;
}

run_result run_again(const run_spec& s, const run_options& o) {
  return run_seed(s, o, s.changed.any() ? faults_of(s.seed, s.mutant) : std::vector<fault>());
}

std::string replay_command(const run_spec& s) {
#ifdef __clang__ // it orders the draws within a call differently from GCC
  std::string text = "./dev sim --type guided --seed " + s.seed.text();
#else
  std::string text = "./dev sim --seed " + s.seed.text();
#endif
  if (!s.mutant.empty()) text += " --mutant " + s.mutant;
  return text + s.changed.text();
}

} // namespace quorumd::sim
