#include "tests/sim/machine.hpp"

#include "tests/sim/cluster.hpp"

#include <algorithm>

namespace quorumd::sim {

using namespace std::chrono_literals;

machine::machine(cluster& c, node_id i, prng p)
    : owner(c)
    , id(i)
    , disk(c.clock(), i.value(), p)
    , random_(p.fork(1)) {
  if (c.the_plan().xfs) disk.files().set_room_for_names(c.the_plan().wal.start_room_bytes / 2);
  // Freeing a large file takes a real disk up to a second. A loop that waited for it could not serve requests.
  disk.memory().set_on_freed([this](const std::string& path) {
    if (now == phase::up && !owner.clock().in_job()) blame("blocks a loop until the disk has freed " + path);
  });
  disk.set_on_leak([this](const std::string& path) {
    if (now == phase::up) blame("has left the unfinished snapshot " + path);
  });
}

void machine::blame(const std::string& text) const {
  owner.the_plan().lies(id) ? note(text) : owner.complain(name_of(id) + " " + text);
}

void machine::note(const std::string& text) const {
  sim::trace& t = owner.clock().trace();
  if (t.printing()) t.note(owner.clock().now(), name_of(id) + " " + text);
}

void machine::tell(told::topic t, const std::string& text) const {
  if (owner.clock().trace().heeded())
    owner.clock().trace().tell(owner.clock().now(), told::moment(t, name_of(id) + " " + text));
}

void machine::begins(told::topic t, const std::string& text) const {
  if (owner.clock().trace().heeded())
    owner.clock().trace().tell(owner.clock().now(), told::begins(t, id.value(), name_of(id) + " " + text));
}

void machine::ends(told::topic t) const {
  owner.clock().trace().tell(owner.clock().now(), told::ends(t, id.value()));
}

bool machine::has_idled() const {
  const plan& p = owner.the_plan();
  if (p.log_worker.stall_per_mille != 0 || p.log_worker.most > 100ms || p.slow_member == id.value()) return false;
  const coro::time_point since = std::max({disk.logged_at(), disturbed_at, disk_slow_until});
  return disk.failed_syncs() == 0 && owner.clock().now() - 1s > since;
}

void machine::fatal(coro::fatal_cause cause, const std::string& reason) {
  if (crashed) return note("fatal: " + reason); // like the frozen disk
  tell(told::topic::fault, "fatal: " + reason);
  const plan& p = owner.the_plan();
  if (cause == coro::fatal_cause::identity && (p.changes_members() || is_estranged))
    return owner.expel(id, "it is no longer a member");
  if (cause != coro::fatal_cause::disk) blame("gave up: " + reason);
  owner.crash(id, false, random_.between(coro::duration(10ms), p.down_most + 10ms), "a fatal error");
}

void machine::on_bad_frame(node_id from, const std::string&, const std::string& why) {
  const plan& p = owner.the_plan();
  if (p.charter && !p.charter->is_correct(from)) return note("refuses the liar: " + why);
  // Flipped bits may damage a frame's length. Without them, only a long partition may delay a frame that much.
  const bool held_up = p.garble_pause_most != coro::duration::zero() && why.ends_with("completely in time");
  if (owner.network().counters().flipped_bits == 0 && !held_up) blame("got a bad frame: " + why);
}

void machine::on_handshake_refused(node_id who, const std::string&, const std::string& why) {
  note("refused: " + why);
  if (const auto& members = owner.the_plan().charter) {
    const member_plan* const other = members->find(who);
    if (other != nullptr && other->is_steady() && !crashed && owner.network().counters().flipped_bits == 0)
      blame("refuses " + other->name() + ": " + why);
    return;
  }
  if (why.contains("SPLIT") && !is_estranged && !(who && owner.machine_of(who).is_estranged))
    owner.complain("members of one history report: " + why);
  if (who && owner.machine_of(who).impostor) ++owner.counts()[counter::impostors];
}

void machine::bad_client(const std::string& remote, const std::string& why) {
  if (owner.the_plan().load.keyspaces != 0 && why.contains("keyspace")) return note("refuses: " + why);
  if (owner.the_plan().maintenance && why.starts_with("an operator")) return note("closes " + remote + ": " + why);
  if (crashed || owner.network().has_left(remote)) return note("hears nothing more of " + remote + ": " + why);
  blame("takes " + remote + " for an invalid client: " + why);
}

const node::core_driver* driver_of(const machine& m) {
  const node::core_driver* const d = m.runs() ? &m.proc->the_node().the_hotstuff().driver() : nullptr;
  return d != nullptr && d->core() != nullptr ? d : nullptr;
}

} // namespace quorumd::sim
