#include "tests/sim/cluster.hpp"

#include "tests/sim/hotstuff/hotstuff_checker.hpp"
#include "tests/sim/log_damage.hpp"
#include "tests/sim/raft/raft_checker.hpp"
#include "tests/sim/snapshot_lender.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
std::unique_ptr<protocol_checker> checker_for(cluster& c) {
  if (c.the_plan().charter) return std::make_unique<hotstuff_checker>(c);
  return std::make_unique<raft_checker>(c);
}
} // namespace

cluster::cluster(scheduler& s, const plan& p, counters& c, fabric* shared)
    : clock_(s)
    , plan_(p)
    , counters_(c)
    , own_fabric_(shared == nullptr ? std::make_unique<fabric>(s, p.network) : nullptr)
    , fabric_(shared == nullptr ? *own_fabric_ : *shared)
    , random_(s.random().fork(3))
    , trials_(p.wal, s.random().fork(6), c)
    , changes_(p.charter ? std::optional(p.charter->skew) : std::nullopt) {
  for (std::uint64_t n = p.first_host; n < p.first_host + p.nodes + p.spares; ++n) {
    machines_.push_back(std::make_unique<machine>(*this, node_id(n), s.random().fork(500 + n)));
    set_pace(*machines_.back());
    machines_.back()->outside = n >= p.first_host + p.nodes;
    machines_.back()->disk.set_on_named([this, m = machines_.back().get()] {
      if (m->is_damaged) return;
      if (m->disk.failed_syncs() != 0) return; // after a failed sync, the durable content is unknown
      if (const std::string wrong =
              trials_.cut_power(m->disk.memory(), m->durable, m->has_damaged_end, m->has_dropped_log);
          !wrong.empty())
        complain(name_of(m->id) + ": " + wrong);
    });
    if (p.drift_most_per_mille != 0)
      s.drift(n, static_cast<std::int64_t>(
                     s.random().fork(700 + n).below(2 * static_cast<std::uint64_t>(p.drift_most_per_mille) + 1)) -
                     p.drift_most_per_mille);
  }
  protocol_ = checker_for(*this);
}

cluster::~cluster() = default;

void cluster::shut_down() {
  closing_ = true;
  for (const auto& m : machines_)
    if (m->proc) crash(m->id, true, 1h, "the end");
  const auto any = [&] {
    return std::any_of(machines_.begin(), machines_.end(), [](const auto& m) { return m->proc != nullptr; });
  };
  after_step();
  for (const coro::time_point limit = clock_.now() + 10min; any() && clock_.step(limit);) after_step();
}

void cluster::boot_all() {
  for (const auto& m : machines_) boot(*m);
}

void cluster::complain(complaint c) {
  if (c.empty() || !complaint_.empty() || closing_) return;
  complaint_ = std::move(c);
  clock_.trace().tell(clock_.now(), told::moment(told::topic::wrong, complaint_));
  if (!clock_.trace().heeded()) return;
  for (const auto& m : machines_)
    m->tell(told::topic::stands, m->runs() ? "stands " + protocol_->standing(m->id) : "is not up");
}

std::vector<node_id> cluster::ids() const {
  std::vector<node_id> all;
  for (const auto& m : machines_) all.push_back(m->id);
  return all;
}

std::vector<node_id> cluster::trusted() const {
  std::vector<node_id> all = ids();
  std::erase_if(all, [this](node_id id) { return plan_.lies(id); });
  return all;
}

bool cluster::up(node_id id) const {
  return machine_of(id).now == machine::phase::up;
}
bool cluster::down(node_id id) const {
  return machine_of(id).now == machine::phase::down;
}
bool cluster::paused(node_id id) const {
  return machine_of(id).paused_until > clock_.now();
}
std::uint64_t cluster::starts(node_id id) const {
  return machine_of(id).starts;
}
coro::duration cluster::away_for(node_id id) const {
  return machine_of(id).now == machine::phase::up ? coro::duration() : clock_.now() - machine_of(id).left_at;
}
coro::time_point cluster::disturbed(node_id id) const {
  return std::max(machine_of(id).disturbed_at, machine_of(id).late_until);
}
node::node& cluster::the_node(node_id id) {
  return machine_of(id).proc->the_node();
}
process& cluster::the_process(node_id id) {
  return *machine_of(id).proc;
}
sim_disk& cluster::disk(node_id id) {
  return machine_of(id).disk;
}

void cluster::boot(machine& m) {
  if (m.now != machine::phase::down || closing_ || m.outside) return;
  ++m.starts;
  clock_.record("boot", m.id.value(), m.starts);
  if (m.starts > 1) ++counters_[counter::restarts];
  m.crashed = false;
  m.ends(told::topic::down);
  if (m.starts > 1 && !m.has_damaged_end && !m.is_damaged) { // a start may refuse a second damage
    try_damage(m);
    maybe_damage_end(m);
  }
  m.must_be_sealed = false;
  fabric_.boot(m.id.value());
  maybe_edit_file(m);
  m.proc = std::make_unique<process>(process::seams{.clock = clock_,
                                                    .network = fabric_,
                                                    .disk = m.disk,
                                                    .fatal = m,
                                                    .observer = m.is_estranged ? nobody_ : protocol_->observer_of(m.id),
                                                    .peers = m,
                                                    .clients = m},
                                     plan_, m.id, m.starts, m.told ? &*m.told : nullptr, m.file ? &*m.file : nullptr);
  if (plan_.load.keyspaces != 0) m.proc->share_routes();
  m.now = machine::phase::up;
  if (m.is_estranged) m.proc->stop_if_started_before();
  protocol_->starting(m.id);
  for (listener* const l : listeners_) l->starting(m.id, *m.proc);
  snapshot_lender lender(*this); // it would hide any other loss of a snapshot
  const auto opened = m.proc->open(m.has_dropped_log ? &lender : nullptr);
  if (m.now != machine::phase::up) return; // it crashed during recovery
  if (!opened) {
    const storage::error_code code = opened.error().code;
    m.note("cannot open: " + opened.error().message());
    if (code != storage::error_code::io && code != storage::error_code::no_space && !lender.has_failed())
      m.blame("refuses its own files: " + opened.error().message());
    crash(m.id, true, random_.between(coro::duration(10ms), coro::duration(200ms)), "it cannot open");
    return;
  }
  m.has_damaged_end = m.has_dropped_log = false;
  if (!m.is_estranged) protocol_->started(m.id);
  m.proc->start();
}

/// Damages copies of the disk.
void cluster::try_damage(machine& m) {
  const wire::local_identity self = identity_of(plan_.nodes, m.id, plan_.first_host);
  const bool may_have_outgrown = plan_.changes_members() && !m.told && !has_forgotten_;
  for (std::uint64_t i = 0; i < plan_.flips_a_start; ++i)
    if (const std::string wrong =
            trials_.damage(m.disk.memory(), m.must_be_sealed, may_have_outgrown ? &self : nullptr);
        !wrong.empty())
      complain(name_of(m.id) + ": " + wrong);
}

/// The next member's turn comes when the last one has its entries again.
void cluster::maybe_damage_end(machine& m) {
  if (!plan_.damages_ends || healed_) return;
  if (damaged_ && damaged_ != m.id && (!machine_of(damaged_).runs() || the_node(damaged_).log().lacks_entries()))
    return;
  prng random = clock_.random().fork(1100 + m.id.value()).fork(m.starts);
  if (random.below(3) == 0) return;
  const std::string what = damage_end(m.disk.memory(), random);
  if (what.empty()) return;
  damaged_ = m.id;
  m.has_damaged_end = true;
  m.tell(told::topic::fault, "starts with " + what);
}

/// A node without a data directory starts with its original file.
void cluster::maybe_edit_file(machine& m) {
  if (!m.disk.memory().exists("/data/identity")) return m.file.reset();
  if (plan_.edits_per_mille == 0) return;
  prng edits = clock_.random().fork(900 + m.id.value()).fork(m.starts);
  if (!edits.per_mille(plan_.edits_per_mille)) return;
  m.file = draw_edited_file(edits.fork(1));
  // With one append a sync, a backlog would take minutes.
  if (plan_.lasting_sync() > plan_.election_timeout() / 2) m.file->inflight_appends_max = 0;
  ++counters_[counter::edited_files];
  m.tell(told::topic::fault, "starts with an edited configuration file: " + m.file->text());
}

void cluster::edit_file(node_id id, const edited_file& file) {
  machine_of(id).file = file;
}

void cluster::crash(node_id id, bool quietly, coro::duration back_after, const char* why) {
  machine& m = machine_of(id);
  if (m.now == machine::phase::down || m.crashed) return;
  m.ends(told::topic::leads);
  m.ends(told::topic::slow_disk);
  m.begins(told::topic::down, std::string("crashes: ") + why);
  clock_.record("crash", id.value(), quietly ? 1 : 0);
  ++counters_[counter::crashes];
  m.must_be_sealed = m.runs() && m.proc->started() && m.has_idled();
  m.crashed = true;
  m.disk.freeze();
  fabric_.crash(id.value(), quietly);
  m.back_after = back_after;
  m.left_at = clock_.now();
  m.now = machine::phase::crashing;
  for (listener* const l : listeners_) l->node_gone(id);
}

void cluster::crash_within_write(node_id id, std::uint64_t effects, coro::duration back_after) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up) return;
  const std::uint64_t start = m.starts;
  m.tell(told::topic::fault, "is to crash within effect " + std::to_string(effects) + " on its disk from now");
  m.disk.freeze_after(effects, [this, id, start, back_after] {
    if (machine_of(id).starts != start) return;
    ++counters_[counter::crashes_within_a_write];
    crash(id, true, back_after, "within a disk write");
  });
}

void cluster::stop(node_id id, coro::duration grace, coro::duration back_after) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up) return;
  ++counters_[counter::graceful_stops];
  clock_.record("stop", id.value());
  m.ends(told::topic::leads);
  m.begins(told::topic::down, "stops");
  m.now = machine::phase::ending;
  m.back_after = back_after;
  m.left_at = clock_.now();
  m.proc->stop(grace);
}

void cluster::pause(node_id id, coro::duration length) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up || paused(id)) return;
  ++counters_[counter::pauses];
  clock_.record("pause", id.value());
  m.begins(told::topic::pause, "pauses");
  m.paused_until = clock_.now() + length;
  m.disturbed_at = std::max(m.disturbed_at, m.paused_until);
  clock_.pause(id.value(), true);
  clock_.at(m.paused_until, [this, id, number = ++m.pauses] {
    if (machine_of(id).pauses != number) return;
    machine_of(id).ends(told::topic::pause);
    machine_of(id).note("goes on");
    clock_.pause(id.value(), false);
  });
}

void cluster::sleep(node_id id, coro::duration length) {
  if (machine_of(id).now != machine::phase::up || paused(id)) return;
  ++counters_[counter::sleeps];
  machine_of(id).tell(told::topic::fault, "has a machine that sleeps for " + std::to_string(length / 1ms) + " ms");
  pause(id, length);
  clock_.sleep(id.value(), length);
  machine_of(id).late_until =
      machine_of(id).paused_until +
      std::max<coro::duration>(5s, plan_.load.deadline_most); // answers that were due by then are late by the same time
}

void cluster::stop_clock(node_id id, coro::duration length) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up || paused(id)) return;
  ++counters_[counter::stopped_clocks];
  m.tell(told::topic::fault, "has a clock that stops for " + std::to_string(length / 1ms) + " ms");
  m.clock_stands_until = clock_.now() + length;
  m.disturbed_at = std::max(m.disturbed_at, m.clock_stands_until);
  clock_.stand_still(id.value(), m.clock_stands_until);
}

void cluster::jump_clock(node_id id, coro::duration by) {
  ++counters_[counter::clock_jumps];
  machine_of(id).tell(told::topic::fault, "has a clock that jumps by " + std::to_string(by / 1ms) + " ms");
  clock_.jump(id.value(), by);
}

void cluster::slow_disk(node_id id, coro::duration length) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up) return;
  m.begins(told::topic::slow_disk, "has a slow disk");
  worker_options slow = plan_.log_worker_of(id);
  slow.most = std::max<coro::duration>(slow.most, 100ms);
  slow.stall_per_mille = 100;
  m.proc->set_log_worker(slow);
  m.disk_slow_until = clock_.now() + length;
  clock_.after(length, [this, id, start = m.starts, number = ++m.slow_until] {
    machine& slowed = machine_of(id);
    if (slowed.starts != start || slowed.slow_until != number || !slowed.proc) return;
    slowed.ends(told::topic::slow_disk);
    slowed.proc->set_log_worker(plan_.log_worker_of(id));
  });
}

void cluster::slow_disk_for_good(node_id id, coro::duration sync) {
  machine_of(id).disk_slow_until = coro::time_point::max();
  machine_of(id).proc->set_log_worker({.least = sync, .most = sync, .pause_part = 1});
}

void cluster::fill_disk(node_id id, coro::duration length) {
  machine& m = machine_of(id);
  m.begins(told::topic::full_disk, "has a full disk");
  m.disk_full_until = clock_.now() + length;
  m.disk.set_capacity(m.disk.used_bytes() + random_.below(65536));
  clock_.after(length, [this, id, number = ++m.full_until] {
    if (machine_of(id).full_until != number) return;
    machine_of(id).ends(told::topic::full_disk);
    machine_of(id).disk.set_capacity(UINT64_MAX);
  });
}

void cluster::fail_sync(node_id id, std::uint64_t syncs) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up) return;
  m.tell(told::topic::fault, "is to fail sync " + std::to_string(syncs) + " from now");
  m.disk.fail_sync_after(syncs);
}

void cluster::expel(node_id id, const char* why) {
  machine& m = machine_of(id);
  m.outside = true;
  m.impostor = false;
  m.told.reset();
  if (m.now == machine::phase::down) {
    m.disk.wipe();
    m.durable = {};
  } else {
    crash(id, true, 1ms, why);
  }
}

void cluster::join(node_id id, const node::introduction& told) {
  machine& m = machine_of(id);
  if (!m.outside || m.now != machine::phase::down) return;
  m.outside = false;
  m.told = told;
  boot(m);
}

void cluster::impersonate(node_id id) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up || m.told) return;
  m.impostor = true;
  crash(id, true, 5ms, "its disk is wiped");
}

bool cluster::outside(node_id id) const {
  return machine_of(id).outside;
}

void cluster::heal() {
  for (const auto t : {told::topic::link, told::topic::pause, told::topic::slow_disk, told::topic::full_disk})
    clock_.trace().tell(clock_.now(), told::all_end(t));
  fabric_.unblock_all();
  fabric_.garble_no_more();
  network_options quiet = plan_.network;
  quiet.refuse_per_mille = 0;
  // With small segments, nearly every message is delayed by a slow one, for up to more than an election timeout. Then
  // no leader can be expected (paper §5.6).
  quiet.slow_per_mille = 0;
  fabric_.set_options(quiet);
  healed_ = true;
  for (const auto& m : machines_) {
    set_pace(*m);
    ++m->full_until;
    ++m->slow_until;
    m->disk_full_until = m->disk_slow_until = clock_.now();
    m->disk.set_capacity(UINT64_MAX);
    m->disk.calm();
    ++m->pauses;
    m->paused_until = clock_.now();
    clock_.pause(m->id.value(), false);
    m->clock_stands_until = clock_.now();
    clock_.stand_still(m->id.value(), clock_.now());
    m->back_after = 10ms;
    if (m->proc) m->proc->set_log_worker(plan_.log_worker_of(m->id));
    if (m->now == machine::phase::down) clock_.after(10ms, [this, who = m.get()] { boot(*who); });
  }
}

void cluster::calm() {
  const auto quiet = [](worker_options o) {
    o.stall_per_mille = 0;
    return o;
  };
  for (const auto& m : machines_) {
    if (!m->proc) continue;
    m->proc->set_log_worker(quiet(plan_.log_worker_of(m->id)));
    m->proc->set_prepare_worker(quiet(plan_.prepare_worker));
    m->proc->set_snapshot_worker(quiet(plan_.snapshot_worker));
  }
}

void cluster::after_step() {
  node_id ran;
  for (const auto& m : machines_) {
    if (m->now == machine::phase::crashing) begin_end(*m);
    if (m->now == machine::phase::ending && m->proc->ended()) end(*m);
    if (m->now == machine::phase::up && m->id.value() == clock_.last_owner() && !m->is_estranged) ran = m->id;
  }
  protocol_->stepped(ran);
}

void cluster::applied(node_id id, const entry& e, const kv::store& store) {
  // Long work on one loop moves the clock of its whole machine ahead of virtual time, and leases end by that clock.
  const coro::duration ahead = clock_.clock_of(id.value()).now() - clock_.at_owner(id.value(), clock_.now());
  const coro::time_point now = clock_.now() + std::max(ahead, coro::duration());
  if (!has_forgotten_) complain(changes_.applied(e, store, now));
  for (listener* const l : listeners_) l->applied(id, store);
}

void cluster::role_changed(node_id id, raft::role now) {
  for (listener* const l : listeners_) l->role_changed(id, now);
}

void cluster::forget_history() {
  has_forgotten_ = true;
  protocol_->gather(counters_);
  protocol_.reset(); // first, because it removes its taps
  protocol_ = checker_for(*this);
  for (const auto& m : machines_) m->durable = {};
}

/// Completes a crash, now that no code of the node is running.
void cluster::begin_end(machine& m) {
  m.now = machine::phase::ending;
  ++m.pauses;
  m.ends(told::topic::pause);
  m.paused_until = clock_.now();
  clock_.pause(m.id.value(), false);
  if (m.proc->abandon()) ++counters_[counter::crashes_within_a_job];
  if (!m.proc->started()) end(m);
}

void cluster::end(machine& m) {
  m.proc->drain();
  complain(m.proc->why_port_holds());
  if (m.crashed)
    m.disk.freeze(); // effects of the node's destructors no longer count
  else
    for (listener* const l : listeners_) l->node_gone(m.id);
  if (m.proc->has_node()) {
    if (!m.crashed) m.must_be_sealed = !m.proc->the_node().log().failed();
    const storage::wal_stats s = m.proc->the_node().log().stats();
    counters_[counter::recycled_segments] += s.segments_recycled;
    counters_[counter::moved_bytes] += s.moved_bytes;
  }
  m.proc.reset();
  protocol_->ended(m.id);
  fabric_.crash(m.id.value(), false);
  if (m.crashed) m.disk.recover();
  if (m.outside || m.impostor) {
    m.disk.wipe();
    m.durable = {};
  }
  m.now = machine::phase::down;
  clock_.record("gone", m.id.value());
  clock_.after(m.back_after, [this, who = &m, start = m.starts] {
    if (who->starts == start) boot(*who);
  });
}

void cluster::hold_up(node_id id, coro::duration length) {
  machine& m = machine_of(id);
  if (m.now != machine::phase::up || paused(id) || !m.proc->has_node()) return;
  ++counters_[counter::held_up_threads];
  m.tell(told::topic::fault, "has a thread that pauses for " + std::to_string(length / 1ms) + " ms");
  m.disturbed_at = std::max(m.disturbed_at, clock_.now() + length);
  m.clock_stands_until = std::max(m.clock_stands_until, clock_.now() + length);
  m.proc->the_node().call([](node::keyspace&) {}); // starts a turn, which reads the clock now
  clock_.hold_up(m.proc->the_node().group_loop(), length);
}

/// Sets the speed of a slow machine until the cluster is healed.
void cluster::set_pace(const machine& m) {
  const bool slow = m.id.value() == plan_.slow_member && !healed_;
  clock_.slow_down(m.id.value(), slow ? plan_.slow_times : 1);
}

log_index cluster::recovered(node_id id) const {
  return machine_of(id).recovered;
}

complaint cluster::why_too_old(node_id id, std::uint64_t revision) const {
  const log_index recovered = machine_of(id).recovered;
  if (revision >= changes_.revision_at(recovered) && (changes_.last() >= recovered || plan_.load.keyspaces != 0))
    return {};
  return name_of(id) + " answers with revision " + std::to_string(revision) + ", although entry " +
         std::to_string(recovered.value()) + " was committed by its log when it started";
}

std::string cluster::why_node_holds(node_id id) const {
  const machine& m = machine_of(id);
  return m.runs() && !plan_.lies(id) ? m.proc->why_node_holds() : std::string();
}

std::string cluster::why_ports_hold() const {
  for (const auto& m : machines_)
    if (m->now == machine::phase::up)
      if (std::string why = m->proc->why_port_holds(); !why.empty()) return why;
  return {};
}

void cluster::gather(counters& into) {
  protocol_->gather(into);
  const network_counters& n = fabric_.counters();
  into[counter::held_segments] += n.held_segments;
  into[counter::flipped_on_lines] += n.flipped_bits;
  for (const auto& m : machines_) {
    into[counter::unsynced_bytes_lost] += m->disk.unsynced_bytes_lost();
    into[counter::torn_writes] += m->disk.torn_writes();
    into[counter::failed_syncs] += m->disk.failed_syncs();
    if (m->proc && m->proc->has_node()) {
      const storage::wal_stats s = m->proc->the_node().log().stats();
      into[counter::recycled_segments] += s.segments_recycled;
      into[counter::moved_bytes] += s.moved_bytes;
    }
  }
}

} // namespace quorumd::sim
