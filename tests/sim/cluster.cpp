#include "tests/sim/cluster.hpp"

#include "tests/sim/member.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

cluster::cluster(scheduler& s, const plan& p, counters& c)
    : clock_(s)
    , plan_(p)
    , counters_(c)
    , fabric_(s, p.network)
    , random_(s.random().fork(3))
    , trials_(p.wal, s.random().fork(6), c)
    , service_(p.failover_most()) {
  for (std::uint64_t n = 1; n <= p.nodes + p.spares; ++n) {
    members_.push_back(std::make_unique<member>(*this, node_id(n), s.random().fork(500 + n)));
    set_pace(*members_.back());
    members_.back()->outside = n > p.nodes;
    members_.back()->disk.set_on_named([this, m = members_.back().get()] {
      if (m->disk.failed_syncs() != 0) return; // after a failed sync, the durable content is unknown
      if (const std::string wrong = trials_.cut_power(m->disk.memory(), m->durable); !wrong.empty())
        complain(name_of(m->id) + ": " + wrong);
    });
    if (p.drift_most_per_mille != 0)
      s.drift(n, static_cast<std::int64_t>(
                     s.random().fork(700 + n).below(2 * static_cast<std::uint64_t>(p.drift_most_per_mille) + 1)) -
                     p.drift_most_per_mille);
  }
}

cluster::~cluster() = default;

void cluster::shut_down() {
  closing_ = true;
  for (const auto& m : members_)
    if (m->proc) crash(m->id, true, 1h, "the end");
  const auto any = [&] {
    return std::any_of(members_.begin(), members_.end(), [](const auto& m) { return m->proc != nullptr; });
  };
  after_step();
  while (any() && clock_.step(clock_.now() + 10s)) after_step();
}

void cluster::boot_all() {
  for (const auto& m : members_) boot(*m);
}

void cluster::complain(complaint c) {
  if (c.empty() || !complaint_.empty() || closing_) return;
  complaint_ = std::move(c);
  clock_.trace().tell(clock_.now(), told::moment(told::topic::wrong, complaint_));
  if (!clock_.trace().heeded()) return;
  for (const auto& m : members_)
    m->tell(told::topic::stands,
            m->now == member::phase::up && m->proc->has_node() ? "stands " + standing(*m) : "is not up");
}

/// Describes the end of the member's log, and its configuration.
std::string cluster::standing(const member& m) {
  const raft::core& c = m.proc->the_node().the_raft().core();
  std::string s = "at " + std::to_string(c.last_index().value()) + " of term " +
                  std::to_string(c.term_at(c.last_index()).value()) + ", committed " +
                  std::to_string(c.commit().value()) + ", members";
  const auto add = [&s](const char* what, const std::vector<node_id>& ids) {
    if (ids.empty()) return;
    s += what;
    for (const node_id id : ids) s += " " + std::to_string(id.value());
  };
  add(" vote:", c.members().voters);
  add(" from:", c.members().outgoing);
  add(" learn:", c.members().learners);
  return s;
}

std::vector<node_id> cluster::ids() const {
  std::vector<node_id> all;
  for (const auto& m : members_) all.push_back(m->id);
  return all;
}

bool cluster::up(node_id id) const {
  return at(id).now == member::phase::up;
}
bool cluster::down(node_id id) const {
  return at(id).now == member::phase::down;
}
bool cluster::paused(node_id id) const {
  return at(id).paused_until > clock_.now();
}
std::uint64_t cluster::starts(node_id id) const {
  return at(id).starts;
}
coro::duration cluster::away_for(node_id id) const {
  return at(id).now == member::phase::up ? coro::duration() : clock_.now() - at(id).left_at;
}
coro::time_point cluster::disturbed(node_id id) const {
  return std::max(at(id).disturbed_at, at(id).late_until);
}
node::node& cluster::the_node(node_id id) {
  return at(id).proc->the_node();
}
process& cluster::the_process(node_id id) {
  return *at(id).proc;
}
sim_disk& cluster::disk(node_id id) {
  return at(id).disk;
}

node_id cluster::leader() const {
  node_id best;
  term newest;
  for (const auto& m : members_) {
    if (m->now != member::phase::up || m->seen.soft.role != raft::role::leader || m->seen.soft.term < newest) continue;
    newest = m->seen.soft.term;
    best = m->id;
  }
  return best;
}

void cluster::boot(member& m) {
  if (m.now != member::phase::down || closing_ || m.outside) return;
  ++m.starts;
  clock_.record("boot", m.id.value(), m.starts);
  if (m.starts > 1) ++counters_[counter::restarts];
  if (m.starts <= plan_.earlier_starts) ++counters_[counter::earlier_versions];
  m.crashed = false;
  m.ends(told::topic::down);
  for (std::uint64_t i = 0; m.starts > 1 && i < plan_.flips_a_start; ++i)
    if (const std::string wrong = trials_.flip_a_bit(m.disk.memory()); !wrong.empty())
      complain("n" + std::to_string(m.id.value()) + ": " + wrong);
  fabric_.boot(m.id.value());
  maybe_edit_file(m);
  m.proc = std::make_unique<process>(
      process::seams{
          .clock = clock_, .network = fabric_, .disk = m.disk, .fatal = m, .observer = m, .peers = m, .clients = m},
      plan_, m.id, m.starts, m.told ? &*m.told : nullptr, m.file ? &*m.file : nullptr);
  if (plan_.load.keyspaces != 0) m.proc->share_routes();
  if (plan_.has_operator()) m.proc->offer_admin_socket();
  m.now = member::phase::up;
  m.seen_any = false;
  m.patience = {};
  m.sent = {};
  const auto opened = m.proc->open();
  if (m.now != member::phase::up) return; // it crashed during recovery
  if (!opened) {
    const storage::error_code code = opened.error().code;
    m.note("cannot open: " + opened.error().message());
    if (code != storage::error_code::io && code != storage::error_code::no_space)
      complain("n" + std::to_string(m.id.value()) + " refuses its own files: " + opened.error().message());
    crash(m.id, true, random_.between(coro::duration(10ms), coro::duration(200ms)), "it cannot open");
    return;
  }
  look_at_start(m);
  m.proc->start();
}

/// A node without a data directory starts with its original file.
void cluster::maybe_edit_file(member& m) {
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
  at(id).file = file;
}

void cluster::crash(node_id id, bool quietly, coro::duration back_after, const char* why) {
  member& m = at(id);
  if (m.now == member::phase::down || m.crashed) return;
  m.ends(told::topic::leads);
  m.ends(told::topic::slow_disk);
  m.begins(told::topic::down, std::string("crashes: ") + why);
  clock_.record("crash", id.value(), quietly ? 1 : 0);
  ++counters_[counter::crashes];
  m.crashed = true;
  m.disk.freeze();
  fabric_.crash(id.value(), quietly);
  m.back_after = back_after;
  m.left_at = clock_.now();
  m.now = member::phase::crashing;
  if (listener_ != nullptr) listener_->node_gone(id);
}

void cluster::crash_within_write(node_id id, std::uint64_t effects, coro::duration back_after) {
  member& m = at(id);
  if (m.now != member::phase::up) return;
  const std::uint64_t start = m.starts;
  m.tell(told::topic::fault, "is to crash within effect " + std::to_string(effects) + " on its disk from now");
  m.disk.freeze_after(effects, [this, id, start, back_after] {
    if (at(id).starts != start) return;
    ++counters_[counter::crashes_within_a_write];
    crash(id, true, back_after, "within a disk write");
  });
}

void cluster::stop(node_id id, coro::duration grace, coro::duration back_after) {
  member& m = at(id);
  if (m.now != member::phase::up) return;
  ++counters_[counter::graceful_stops];
  clock_.record("stop", id.value());
  m.ends(told::topic::leads);
  m.begins(told::topic::down, "stops");
  m.now = member::phase::ending;
  m.back_after = back_after;
  m.left_at = clock_.now();
  m.proc->stop(grace);
}

void cluster::pause(node_id id, coro::duration length) {
  member& m = at(id);
  if (m.now != member::phase::up || paused(id)) return;
  ++counters_[counter::pauses];
  clock_.record("pause", id.value());
  m.begins(told::topic::pause, "pauses");
  m.paused_until = clock_.now() + length;
  m.disturbed_at = std::max(m.disturbed_at, m.paused_until);
  clock_.pause(id.value(), true);
  clock_.at(m.paused_until, [this, id, number = ++m.pauses] {
    if (at(id).pauses != number) return;
    at(id).ends(told::topic::pause);
    at(id).note("goes on");
    clock_.pause(id.value(), false);
  });
}

void cluster::sleep(node_id id, coro::duration length) {
  if (at(id).now != member::phase::up || paused(id)) return;
  ++counters_[counter::sleeps];
  at(id).tell(told::topic::fault, "has a machine that sleeps for " + std::to_string(length / 1ms) + " ms");
  pause(id, length);
  clock_.sleep(id.value(), length);
  at(id).late_until =
      at(id).paused_until +
      std::max<coro::duration>(5s, plan_.load.deadline_most); // answers that were due by then are late by the same time
}

void cluster::stop_clock(node_id id, coro::duration length) {
  member& m = at(id);
  if (m.now != member::phase::up || paused(id)) return;
  ++counters_[counter::stopped_clocks];
  m.tell(told::topic::fault, "has a clock that stops for " + std::to_string(length / 1ms) + " ms");
  m.clock_stands_until = clock_.now() + length;
  m.disturbed_at = std::max(m.disturbed_at, m.clock_stands_until);
  clock_.stand_still(id.value(), m.clock_stands_until);
}

void cluster::jump_clock(node_id id, coro::duration by) {
  ++counters_[counter::clock_jumps];
  at(id).tell(told::topic::fault, "has a clock that jumps by " + std::to_string(by / 1ms) + " ms");
  clock_.jump(id.value(), by);
}

void cluster::slow_disk(node_id id, coro::duration length) {
  member& m = at(id);
  if (m.now != member::phase::up) return;
  m.begins(told::topic::slow_disk, "has a slow disk");
  worker_options slow = plan_.log_worker_of(id);
  slow.most = std::max<coro::duration>(slow.most, 100ms);
  slow.stall_per_mille = 100;
  m.proc->set_log_worker(slow);
  m.disk_slow_until = clock_.now() + length;
  clock_.after(length, [this, id, start = m.starts, number = ++m.slow_until] {
    member& slowed = at(id);
    if (slowed.starts != start || slowed.slow_until != number || !slowed.proc) return;
    slowed.ends(told::topic::slow_disk);
    slowed.proc->set_log_worker(plan_.log_worker_of(id));
  });
}

void cluster::slow_disk_for_good(node_id id, coro::duration sync) {
  at(id).disk_slow_until = coro::time_point::max();
  at(id).proc->set_log_worker({.least = sync, .most = sync, .pause_part = 1});
}

void cluster::fill_disk(node_id id, coro::duration length) {
  member& m = at(id);
  m.begins(told::topic::full_disk, "has a full disk");
  m.disk_full_until = clock_.now() + length;
  m.disk.set_capacity(m.disk.used_bytes() + random_.below(65536));
  clock_.after(length, [this, id, number = ++m.full_until] {
    if (at(id).full_until != number) return;
    at(id).ends(told::topic::full_disk);
    at(id).disk.set_capacity(UINT64_MAX);
  });
}

void cluster::fail_sync(node_id id, std::uint64_t syncs) {
  member& m = at(id);
  if (m.now != member::phase::up) return;
  m.tell(told::topic::fault, "is to fail sync " + std::to_string(syncs) + " from now");
  m.disk.fail_sync_after(syncs);
}

void cluster::expel(node_id id, const char* why) {
  member& m = at(id);
  m.outside = true;
  m.impostor = false;
  m.told.reset();
  if (m.now == member::phase::down) {
    m.disk.wipe();
    m.durable = {};
  } else {
    crash(id, true, 1ms, why);
  }
}

void cluster::join(node_id id, const node::introduction& told) {
  member& m = at(id);
  if (!m.outside || m.now != member::phase::down) return;
  m.outside = false;
  m.told = told;
  boot(m);
}

void cluster::impersonate(node_id id) {
  member& m = at(id);
  if (m.now != member::phase::up || m.told) return;
  m.impostor = true;
  crash(id, true, 5ms, "its disk is wiped");
}

bool cluster::outside(node_id id) const {
  return at(id).outside;
}

const node::roster& cluster::roster() const {
  const member* knows = nullptr;
  for (const auto& m : members_) {
    if (m->now != member::phase::up || !m->proc->has_node()) continue;
    if (knows == nullptr || m->id == leader() || (knows->id != leader() && m->seen.applied > knows->seen.applied))
      knows = m.get();
  }
  static const node::roster unknown;
  return knows == nullptr ? unknown : knows->proc->the_node().the_raft().members().admin().in_force();
}

std::vector<node_id> cluster::members() const {
  std::vector<node_id> all;
  for (const auto& [id, record] : roster().records) all.push_back(id);
  return all;
}

std::vector<node_id> cluster::with_data() const {
  std::vector<node_id> all;
  for (const auto& [id, record] : roster().records)
    if (!record.witness) all.push_back(id);
  return all.empty() ? ids() : all;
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
  for (const auto& m : members_) {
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
    if (m->now == member::phase::down) clock_.after(10ms, [this, who = m.get()] { boot(*who); });
  }
}

void cluster::calm() {
  const auto quiet = [](worker_options o) {
    o.stall_per_mille = 0;
    return o;
  };
  for (const auto& m : members_) {
    if (!m->proc) continue;
    m->proc->set_log_worker(quiet(plan_.log_worker_of(m->id)));
    m->proc->set_prepare_worker(quiet(plan_.prepare_worker));
    m->proc->set_snapshot_worker(quiet(plan_.snapshot_worker));
  }
}

void cluster::after_step() {
  for (const auto& m : members_) {
    if (m->now == member::phase::crashing) begin_end(*m);
    if (m->now == member::phase::ending && m->proc->ended()) end(*m);
    if (m->now != member::phase::up || m->id.value() != clock_.last_owner()) continue;
    look_at(*m);
    look_at_leader(*m);
    look_at_learners(*m);
    look_at_patience(*m);
    if (plan_.load.keyspaces != 0) complain(groups_.look(m->name(), m->proc->the_node()));
  }
  look_at_service();
}

/// Completes a crash, now that no code of the node is running.
void cluster::begin_end(member& m) {
  m.now = member::phase::ending;
  ++m.pauses;
  m.ends(told::topic::pause);
  m.paused_until = clock_.now();
  clock_.pause(m.id.value(), false);
  if (m.proc->abandon()) ++counters_[counter::crashes_within_a_job];
  if (!m.proc->started()) end(m);
}

void cluster::end(member& m) {
  m.proc->drain();
  complain(m.proc->why_port_holds());
  if (m.crashed)
    m.disk.freeze(); // effects of the node's destructors no longer count
  else if (listener_ != nullptr)
    listener_->node_gone(m.id);
  if (m.proc->has_node()) {
    const storage::wal_stats s = m.proc->the_node().log().stats();
    counters_[counter::recycled_segments] += s.segments_recycled;
    counters_[counter::moved_bytes] += s.moved_bytes;
  }
  m.proc.reset();
  logs_.forget(m.name());
  fabric_.crash(m.id.value(), false);
  if (m.crashed) m.disk.recover();
  if (m.outside || m.impostor) {
    m.disk.wipe();
    m.durable = {};
  }
  m.now = member::phase::down;
  m.seen = {};
  clock_.record("gone", m.id.value());
  clock_.after(m.back_after, [this, who = &m] { boot(*who); });
}

void cluster::gather(counters& into) {
  into[counter::majorities_alone] +=
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(service_.stood()).count());
  const network_counters& n = fabric_.counters();
  into[counter::held_segments] += n.held_segments;
  into[counter::flipped_on_lines] += n.flipped_bits;
  into[counter::elections] += elections_.terms();
  into[counter::suffix_truncations] += logs_.suffixes_truncated();
  into[counter::states_compared] += states_.compared();
  for (const auto& m : members_) {
    into[counter::unsynced_bytes_lost] += m->disk.unsynced_bytes_lost();
    into[counter::torn_writes] += m->disk.torn_writes();
    into[counter::failed_syncs] += m->disk.failed_syncs();
    if (m->proc && m->proc->has_node()) {
      const storage::wal_stats s = m->proc->the_node().log().stats();
      into[counter::recycled_segments] += s.segments_recycled;
      into[counter::moved_bytes] += s.moved_bytes;
      gather_stages(*m, into);
    }
  }
}

} // namespace quorumd::sim
