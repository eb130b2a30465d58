#include "tests/sim/member.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/group/group.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace {

/// An interval for snapshots that the log of no run reaches.
constexpr std::uint64_t bounded_from = std::uint64_t{16} * 1024 * 1024;

std::uint64_t hash_of(std::span<const std::byte> bytes) {
  std::uint64_t h = 0xcbf29ce484222325U;
  for (const std::byte b : bytes) h = (h ^ static_cast<std::uint64_t>(b)) * 0x100000001b3U;
  return mix(h ^ bytes.size());
}

std::string text(const hard_state& h) {
  return "term " + std::to_string(h.term.value()) + " vote " + std::to_string(h.vote.value());
}

} // namespace

std::uint64_t payload_hash(std::span<const std::byte> payload) {
  return hash_of(payload);
}

bool cluster::member::votes(node_id who) const {
  const std::vector<node_id>& voters = proc->the_node().the_raft().core().members().voters;
  return std::find(voters.begin(), voters.end(), who) != voters.end();
}

/// Freeing a large file takes a real disk up to a second. A loop that waited for it could not serve requests.
void cluster::member::freed_by_closing(const std::string& path) const {
  if (now == phase::up && !owner.clock_.in_job())
    owner.complain(name_of(id) + " blocks a loop until the disk has freed " + path);
}

void cluster::member::note(const std::string& text) const {
  sim::trace& t = owner.clock_.trace();
  if (t.printing()) t.note(owner.clock_.now(), name_of(id) + " " + text);
}

void cluster::member::tell(told::topic t, const std::string& text) const {
  if (owner.clock_.trace().heeded())
    owner.clock_.trace().tell(owner.clock_.now(), told::moment(t, name_of(id) + " " + text));
}

void cluster::member::begins(told::topic t, const std::string& text) const {
  if (owner.clock_.trace().heeded())
    owner.clock_.trace().tell(owner.clock_.now(), told::begins(t, id.value(), name_of(id) + " " + text));
}

void cluster::member::ends(told::topic t) const {
  owner.clock_.trace().tell(owner.clock_.now(), told::ends(t, id.value()));
}

void cluster::member::fatal(coro::fatal_cause cause, const std::string& reason) {
  if (crashed) { // like the frozen disk
    note("fatal: " + reason);
    return;
  }
  tell(told::topic::fault, "fatal: " + reason);
  if (cause == coro::fatal_cause::identity && owner.plan_.changes_members()) {
    owner.expel(id, "it is no longer a member");
    return;
  }
  if (cause != coro::fatal_cause::disk) owner.complain("n" + std::to_string(id.value()) + " gave up: " + reason);
  owner.crash(id, false,
              owner.random_.between(coro::duration(10'000'000), owner.plan_.down_most + coro::duration(10'000'000)),
              "a fatal error");
}

void cluster::member::member_refused(node_id who, const std::string& why) {
  note("refuses n" + std::to_string(who.value()) + ": " + why);
  if (!owner.plan_.changes_members()) owner.complain("a member was refused: " + why);
}

void cluster::member::on_handshake_refused(node_id who, const std::string&, const std::string& why) {
  note("refused: " + why);
  if (why.find("SPLIT") != std::string::npos) owner.complain("members of one history report: " + why);
  if (who && owner.at(who).impostor) ++owner.counters_[counter::impostors];
}

void cluster::member::role_changed(const raft::soft_state& s) {
  if (impostor && s.role == raft::role::leader && now == phase::up)
    owner.complain("n" + std::to_string(id.value()) + " leads, although its disk was wiped");
  if (s.role == raft::role::pre_candidate || s.role == raft::role::candidate) owner.look_at_candidate(*this);
  owner.clock_.record("role", id.value(), static_cast<std::uint64_t>(s.role), s.term.value());
  note("is now " + std::to_string(static_cast<int>(s.role)) + " in term " + std::to_string(s.term.value()) +
       ", leader " + std::to_string(s.leader.value()));
  ends(told::topic::leads);
  if (s.role == raft::role::leader && !crashed)
    begins(told::topic::leads, "leads term " + std::to_string(s.term.value()));
  if (owner.listener_ != nullptr && now == phase::up) owner.listener_->role_changed(id, s.role);
}

void cluster::member::entry_applied(const entry& e, const kv::store&) {
  const std::uint64_t payload = hash_of(e.payload());
  owner.clock_.record("applied", id.value(), e.index().value(), payload);
  if (now == phase::crashing || (now == phase::ending && crashed)) return; // effects of a crashed process do not count
  const node::applier& a = state();
  const std::uint64_t what = e.kind() == entry_kind::withheld ? 0 : mix(payload + static_cast<std::uint64_t>(e.kind()));
  if (owner.plan_.load.keyspaces != 0) { // the entries in between went to other keyspaces
    owner.committed_.starts_after(name(), e.index().prev());
    if (e.kind() == entry_kind::command && !a.is_witness() && kv::keyspace_of(e.payload()))
      owner.complain(name_of(id) + " applies a command of another keyspace to `default`");
  }
  owner.complain(owner.committed_.applied(name(), e.index(), {e.term(), what, the_raft().core().hard().term}));
  owner.compare_state(*this);
  if (e.kind() == entry_kind::members)
    owner.configurations_.committed(e.index(), the_raft().core().members_at(e.index()));
  if (e.kind() == entry_kind::withheld) ++owner.counters_[counter::withheld_entries];
  if (!a.is_witness()) owner.complain(owner.changes_.applied(e, a.store(), owner.clock_.now()));
  const kv::accounts& users = a.store().accounts();
  const std::pair rights(users.enabled(), users.revision());
  if (std::exchange(rights_before, rights) != rights) enforced = {e.index(), proc->the_node().self().incarnation};
  const revision current = a.store().current();
  if (current != revision_before) owner.complain(owner.acknowledgements_.committed(current.value(), payload));
  revision_before = current;
}

void cluster::member::snapshot_taken(log_index index, std::uint64_t) {
  note("took a snapshot at " + std::to_string(index.value()));
  ++owner.counters_[counter::snapshots_taken];
  owner.look_at_files(*this);
  if (crashed) return;
  const auto taken = storage::open_newest_snapshot(disk.memory(), "/data/snapshots", group_id(1));
  if (!taken) return owner.complain(name_of(id) + " cannot read its own snapshot: " + taken.error().message());
  const snapshot_mark& mark = (*taken)->info().mark;
  if (const complaint wrong = owner.configurations_.snapshot(mark.index, mark.members); !wrong.empty())
    owner.complain(name_of(id) + " " + wrong);
}

void cluster::member::snapshot_sending(node_id to, log_index index) {
  note("sends a snapshot to n" + std::to_string(to.value()));
  sending[to] = index;
}

void cluster::member::snapshot_send_ended(node_id to, log_index, const std::string& why) {
  note("snapshot sent: " + why);
  if (!why.empty()) ++owner.counters_[counter::snapshots_broken];
  sending.erase(to);
  if (crashed) return;
  const node::snapshot_traffic before = std::exchange(sent, proc->the_node().the_group().metrics().snapshots_sent);
  const std::uint64_t bytes = sent.file_bytes - before.file_bytes;
  const std::uint64_t saved = bytes - (sent.wire_bytes - before.wire_bytes);
  owner.counters_[saved != 0 ? counter::snapshot_bytes_packed : counter::snapshot_bytes_plain] +=
      saved != 0 ? saved : bytes;
  owner.counters_[counter::snapshot_bytes_known] += sent.known_bytes - before.known_bytes;
}

void cluster::member::snapshot_ordered(node_id by, node_id to, log_index at_least) {
  note("has n" + std::to_string(by.value()) + " send a snapshot to n" + std::to_string(to.value()));
  sending[to] = at_least;
}

void cluster::member::snapshot_order_ended(node_id, node_id to, const std::string& why) {
  note("the snapshot was sent by another: " + why);
  ++owner.counters_[why.empty() ? counter::snapshots_delegated : counter::snapshot_orders_failed];
  sending.erase(to);
}

void cluster::member::snapshot_installed(log_index index) {
  tell(told::topic::snapshot, "installed a snapshot at " + std::to_string(index.value()));
  ++owner.counters_[counter::snapshots_installed];
  if (owner.quiet_ && owner.plan_.network.bytes_a_second != 0) ++owner.counters_[counter::narrow_snapshots];
  owner.clock_.record("installed", id.value(), index.value());
  if (crashed) return;
  const node::applier& a = state();
  owner.committed_.starts_after(name(), index);
  owner.compare_state(*this);
  revision_before = a.store().current();
  rights_before = {a.store().accounts().enabled(), a.store().accounts().revision()};
}

/// Witnesses have no data, but know the members.
void cluster::compare_state(member& m) {
  const node::applier& a = m.state();
  const std::uint64_t members = hash_of(a.members().encode());
  complain(rosters_.holds(m.name(), a.store().applied(), members));
  if (a.is_witness()) return;
  // The state's hash shows a difference in these counts only when it lets a session reach its limit on one member.
  std::uint64_t kept_bytes = 0;
  for (const auto& session : a.store().sessions().capture()) kept_bytes += session->kept_bytes;
  complain(states_.holds(m.name(), a.store().applied(), mix(a.store().content_hash() ^ mix(members + kept_bytes))));
}

/// A broken transfer may leave a file to be resumed. There may be only one for each group.
void cluster::look_at_files(member& m) {
  const std::vector<std::string> paths = m.disk.memory().paths();
  const auto unfinished =
      std::count_if(paths.begin(), paths.end(), [](const std::string& p) { return p.ends_with(".part"); });
  if (std::cmp_greater(unfinished, plan_.group.groups))
    complain("n" + std::to_string(m.id.value()) + " has " + std::to_string(unfinished) + " unfinished transfers");
}

/// A leader that cannot exchange messages with a majority must step down in time (thesis §6.2). Otherwise its clients
/// would wait in vain, and it would delay members that it can still reach. Every member that it reached within an
/// election timeout counts, even if they were reachable one after another.
void cluster::look_at_leader(member& m) {
  if (m.seen.soft.role != raft::role::leader || clock_.now() < m.look_again) {
    if (m.seen.soft.role != raft::role::leader) m.deaf_since.reset();
    return;
  }
  m.look_again = clock_.now() + 5ms;
  const coro::duration timeout = plan_.patience_most();
  const std::uint64_t one = m.id.value();
  for (const auto& other : members_) {
    const std::uint64_t two = other->id.value();
    if (fabric_.up(two) && !paused(other->id) && !fabric_.blocked(one, two) && !fabric_.blocked(two, one))
      m.heard[other->id] = clock_.now();
  }
  const auto hears = [&](node_id id) { return id == m.id || clock_.now() - m.heard[id] <= timeout; };
  if (raft::quorum_holds(m.the_raft().core().members(), hears)) {
    m.deaf_since.reset();
    return;
  }
  if (!m.deaf_since) m.deaf_since = clock_.now();
  m.deaf_since = std::max(*m.deaf_since, m.disturbed_at);
  const coro::duration patience = timeout + plan_.network.slow_most + 300ms;
  if (clock_.now() - *m.deaf_since > patience)
    complain("n" + std::to_string(m.id.value()) + " leads term " + std::to_string(m.seen.soft.term.value()) +
             " although it has heard no majority for longer than an election timeout");
}

/// Only if the plan has no other faults that may delay an election: see plan::failover_most().
void cluster::look_at_service() {
  if (!plan_.bounds_failover() || closing_ || clock_.now() < look_again_) return;
  look_again_ = clock_.now() + 5ms;
  const auto lives = [&](const member& m) {
    return m.now == member::phase::up && std::max(m.paused_until, m.clock_stands_until) <= clock_.now();
  };
  const auto hear = [&](const member& a, const member& b) {
    return !fabric_.blocked(a.id.value(), b.id.value()) && !fabric_.blocked(b.id.value(), a.id.value());
  };
  service_checker::sight s{.voters = members_.size()};
  const member* leads = nullptr;
  for (const auto& m : members_) {
    const std::size_t v = m->id.value() - 1;
    s.disturbed[v] = m->starts + fabric_.cuts();
    if (!lives(*m)) continue;
    std::size_t heard = 1;
    for (const auto& other : members_) {
      if (other == m || !hear(*m, *other)) continue;
      s.hears[v] |= std::uint32_t{1} << (other->id.value() - 1);
      heard += lives(*other) ? 1 : 0;
    }
    if (std::max(m->disk_slow_until, m->disk_full_until) <= clock_.now()) s.working |= std::uint32_t{1} << v;
    s.committed = std::max(s.committed, m->seen.commit.value());
    if (m->seen.soft.role != raft::role::leader || heard <= members_.size() / 2) continue;
    if (leads == nullptr || leads->seen.soft.term < m->seen.soft.term) leads = m.get();
  }
  s.leads = leads != nullptr;
  s.waits = s.leads && leads->seen.commit < leads->seen.last;
  complain(service_.look(s, clock_.now()));
}

/// In the calm phase, a member that has heard from its leader must keep hearing from it, whatever else is sent:
/// heartbeats do not wait for snapshots.
void cluster::look_at_candidate(const member& m) {
  const node_id heard = m.seen.soft.leader;
  if (!quiet_ || m.now != member::phase::up || !heard || heard != leader() || heard == m.id) return;
  const member& l = at(heard);
  if (l.seen.soft.term != m.seen.soft.term || !l.votes(m.id)) return;
  complain(name_of(m.id) + " campaigns in the calm phase, although " + name_of(heard) + " leads and can be heard");
}

void cluster::look_at_start(member& m) {
  look_at_files(m);
  m.sending.clear();
  const node::applier& a = m.state();
  const hard_state hard = m.the_raft().core().hard();
  m.revision_before = a.store().current();
  m.recovered = m.the_raft().core().commit();
  m.rights_before = {a.store().accounts().enabled(), a.store().accounts().revision()};
  if (m.enforced.data == m.proc->the_node().self().incarnation && m.recovered < m.enforced.entry)
    complain(name_of(m.id) + " forgot the change of rights in entry " + std::to_string(m.enforced.entry.value()));
  if (m.the_raft().core().last_index() == log_index()) configurations_.committed({}, m.the_raft().core().members());
  committed_.starts_after(m.name(), a.applied());
  if (a.applied()) compare_state(m);
  const bool forgot =
      hard.term < m.durable.term || (hard.term == m.durable.term && m.durable.vote && hard.vote != m.durable.vote);
  if (forgot)
    complain("n" + std::to_string(m.id.value()) + " forgot durable state: it had " + text(m.durable) +
             " and restarted with " + text(hard));
  counters_[counter::torn_tails] += m.proc->the_node().log().stats().torn_batches;
  look_at(m);
}

log_index cluster::recovered(node_id id) const {
  return at(id).recovered;
}

complaint cluster::why_too_old(node_id id, std::uint64_t revision) const {
  const log_index recovered = at(id).recovered;
  if (revision >= changes_.revision_at(recovered) && (changes_.last() >= recovered || plan_.load.keyspaces != 0))
    return {};
  return name_of(id) + " answers with revision " + std::to_string(revision) + ", although entry " +
         std::to_string(recovered.value()) + " was committed by its log when it started";
}

std::string cluster::why_nodes_hold() const {
  for (const auto& m : members_)
    if (m->now == member::phase::up)
      if (std::string why = m->proc->why_node_holds(); !why.empty()) return why;
  return {};
}

std::string cluster::why_ports_hold() const {
  for (const auto& m : members_)
    if (m->now == member::phase::up)
      if (std::string why = m->proc->why_port_holds(); !why.empty()) return why;
  return {};
}

void cluster::look_at_members(const member& m, const log_view& log) {
  const raft::core& core = m.proc->the_node().the_raft().core();
  const entry* since = core.members_entry();
  const complaint wrong =
      configurations_.has(log, {.in_force = core.members(),
                                .since = since != nullptr ? since->index() : log_index(),
                                .of = since != nullptr ? since->term() : term(),
                                .before = since != nullptr ? core.members_at(since->index().prev()) : core.members()});
  if (!wrong.empty()) complain(name_of(m.id) + " " + wrong);
}

void cluster::look_at(member& m) {
  const raft::core& core = m.the_raft().core();
  member::sight s{.soft = core.soft(),
                  .first = core.first_index(),
                  .last = core.last_index(),
                  .last_term = core.term_at(core.last_index()),
                  .commit = core.commit(),
                  .applied = m.state().applied(),
                  .hard = core.hard()};
  const storage::wal& log = m.proc->the_node().log();
  const bool written = !core.has_ready() && !log.failed() && log.stats().queued_bytes == 0;
  if (s.hard != m.durable && written) m.durable = s.hard;
  if (m.seen_any && s == m.seen) return;
  const member::sight before = std::exchange(m.seen, s);
  const bool first_look = !std::exchange(m.seen_any, true);
  if (s.first != before.first) m.note("has its log from " + std::to_string(s.first.value()) + " on");
  // The member receives a snapshot itself, and its log cannot continue the old one.
  if (s.first > before.applied.next()) m.sending.clear();
  clock_.record("state", m.id.value(), s.last.value(), s.commit.value());
  // On a full volume, or if the log grew too much meanwhile, the log is not kept for any transfer.
  if (!m.proc->the_node().log().accepting_puts() || plan_.group.snapshots.every_bytes < bounded_from) m.sending.clear();
  for (const auto& [to, index] : m.sending)
    if (s.first > index.next())
      complain("n" + std::to_string(m.id.value()) + " sends a snapshot at " + std::to_string(index.value()) +
               ", but its log begins at " + std::to_string(s.first.value()));
  complain(progress_.at(m.name(), {s.hard.term, s.commit, s.applied}));
  look_at_memory(m, core);
  const log_view view{s.first, s.last, [&](log_index i) { return core.term_at(i); }};
  complain(logs_.has(m.name(), view));
  look_at_members(m, view);
  if (s.soft.role != raft::role::leader) return;
  complain(elections_.leads(m.name(), s.soft.term));
  const bool new_leader = first_look || before.soft.role != raft::role::leader || before.soft.term != s.soft.term;
  if (new_leader) {
    look_at_leases(m);
    complain(committed_.leader_has_all(m.name(), s.soft.term, view));
  } else if (s.commit > before.commit && core.term_at(s.commit) != s.soft.term) {
    complain("n" + std::to_string(m.id.value()) + " leads term " + std::to_string(s.soft.term.value()) +
             " and committed entry " + std::to_string(s.commit.value()) + " of term " +
             std::to_string(core.term_at(s.commit).value()) + " by counting");
  }
}

} // namespace quorumd::sim
