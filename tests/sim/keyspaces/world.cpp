#include "tests/sim/keyspaces/world.hpp"

#include "daemon/kv/version.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace quorumd::sim {

using namespace std::chrono_literals;

keyspaces_member::keyspaces_member(keyspaces_world& w, node_id id)
    : world_(w)
    , id_(id)
    , disk_(w.clock(), host(), w.clock().random().fork(500 + host())) {}

void keyspaces_member::boot() {
  if (!is_down() || retired_ || (!told_ && host() > world_.the_plan().nodes)) return;
  crashed_ = leads_ = false;
  world_.network().boot(host());
  process_ =
      std::make_unique<process>(process::seams{world_.clock(), world_.network(), disk_, *this, *this, *this, *this},
                                world_.the_plan(), id_, ++starts_, told_ ? &*told_ : nullptr);
  process_->share_routes();
  if (const auto opened = process_->open(); !opened) {
    process_.reset();
    return world_.complain(name_of(id_), "it cannot start: " + opened.error().message());
  }
  process_->offer_admin_socket();
  process_->start();
}

void keyspaces_member::join(node::introduction told) {
  told_ = std::move(told);
  boot();
}

void keyspaces_member::retire() {
  retired_ = true;
  crash(true);
}

bool keyspaces_member::is_witness() const {
  return world_.the_plan().first_witness && host() == world_.the_plan().nodes;
}

std::map<group_id, node::group*> keyspaces_member::groups() {
  std::map<group_id, node::group*> all{{wire::first_group, &the_node().the_group()}};
  for (std::uint64_t n = 2; n <= world_.the_plan().group.groups; ++n)
    if (const node::further_group* const g = the_node().further_groups().running(group_id(n)))
      all[group_id(n)] = &g->the_group();
  return all;
}

void keyspaces_member::crash(bool quietly) {
  if (!is_up()) return;
  crashed_ = true;
  disk_.freeze();
  world_.network().crash(host(), quietly);
  world_.clock().pause(host(), false);
  (void)process_->abandon();
}

void keyspaces_member::after_step() {
  if (!crashed_ || !process_ || !process_->ended()) return;
  process_->drain();
  process_.reset();
  disk_.recover();
}

void keyspaces_member::fatal(coro::fatal_cause cause, const std::string& reason) {
  if (leaves_ && cause == coro::fatal_cause::identity) return retire();
  if (!crashed_) world_.complain(name_of(id_), "it gave up: " + reason);
}

void keyspaces_member::corrupt(const std::string& why) {
  world_.complain(name_of(id_), why);
}

void keyspaces_member::group_changed(group_id group, const std::string& what) {
  world_.note(name_of(id_) + ", group " + std::to_string(group.value()) + ": " + what);
}

void keyspaces_member::group_trouble(group_id group, const std::string& what) {
  if (what.ends_with("there is no snapshot")) return; // it was asked to send one, and takes one now
  if (!crashed_) world_.complain(name_of(id_) + ", group " + std::to_string(group.value()), what);
}

void keyspaces_member::on_stream_ended(node_id with, const std::string&, const std::string& reason) {
  if (!crashed_) world_.note(name_of(id_) + " loses its stream to " + name_of(with) + ": " + reason);
}

void keyspaces_member::role_changed(const raft::soft_state& s) {
  leads_ = s.role == raft::role::leader;
  if (leads_) world_.note(name_of(id_) + " leads");
}

void keyspaces_member::snapshot_installed(log_index index) {
  world_.note(name_of(id_) + " installs snapshot " + std::to_string(index.value()));
}

keyspaces_world::keyspaces_world(std::uint64_t seed, const plan& p, bool print)
    : print_(print)
    , plan_(p)
    , clock_(seed, false, p.step_cost)
    , fabric_(clock_, plan_.network) {
  clock_.set_visit_cost(plan_.visit_cost);
  for (std::uint64_t n = 1; n <= plan_.nodes; ++n) members_.emplace_back(*this, node_id(n)).boot();
}

keyspaces_world::~keyspaces_world() {
  while (!std::ranges::all_of(members_, &keyspaces_member::is_down)) {
    for (keyspaces_member& m : members_) m.crash(true);
    clock_.step(clock_.now() + 1s);
    for (keyspaces_member& m : members_) m.after_step();
  }
}

bool keyspaces_world::until(const std::function<bool()>& condition, coro::duration at_most) {
  const coro::time_point limit = clock_.now() + at_most;
  while (complaint_.empty() && clock_.now() < limit) {
    if (condition()) return true;
    const coro::time_point next_look = std::min(limit, clock_.now() + 20ms);
    while (complaint_.empty() && clock_.step(next_look))
      for (keyspaces_member& m : members_) m.after_step();
    for (keyspaces_member& m : members_)
      if (m.is_up() && !m.is_witness()) check_state(m);
  }
  return false;
}

std::vector<node_id> keyspaces_world::with_data() const {
  std::vector<node_id> all;
  for (const keyspaces_member& m : members_)
    if (!m.is_witness() && !m.is_retired()) all.emplace_back(m.host());
  return all;
}

void keyspaces_world::check_state(keyspaces_member& m) {
  const std::string name = name_of(node_id(m.host()));
  for (const auto& [id, group] : m.groups()) {
    for (const client::state_mark& mark : group->queues().marks())
      if (marks_.try_emplace({id, mark.index}, mark.hash).first->second != mark.hash)
        complain(name + ", group " + std::to_string(id.value()),
                 "its hash at index " + std::to_string(mark.index.value()) + " differs from an earlier one");
    if (id != wire::first_group && group->the_keyspace().store().keys() != 0)
      complain(name, "a further group has keys outside its keyspaces");
  }
  for (const auto& [id, s] : m.the_node().board().groups())
    if (id != wire::first_group && !s.follows && !s.voters.empty() &&
        founders_.try_emplace(id, s.voters).first->second != s.voters)
      complain(name, "its log of group " + std::to_string(id.value()) + " begins with other voters");
  const std::string end = kv::prefix_end(register_prefix);
  const auto registers = m.the_node().the_keyspace().store().range({.key = register_prefix, .range_end = end});
  for (const kv::key_value_view& v : registers->kvs)
    if (!v.value.starts_with("default#")) complain(name, "`default` holds " + std::string(v.value));
}

keyspace_history& keyspaces_world::history_of(kv::keyspace_id id) {
  const cluster_id own = identity_of(0, node_id(1)).cluster;
  return history_of(cluster_id(kv::hash_of(std::array{own.value(), id.value()}) | 1));
}

void keyspaces_world::check_reads() {
  for (const auto& [id, history] : histories_) complain("a keyspace", history.check_reads());
}

std::string keyspaces_world::new_value(const std::string& keyspace) {
  std::string value = keyspace + "#" + std::to_string(++values_);
  owners_[std::hash<std::string_view>()(value)] = keyspace;
  return value;
}

void keyspaces_world::note(const std::string& text) const {
  if (!print_) return;
  std::printf("%9.3f  %s\n", std::chrono::duration<double>(clock_.elapsed()).count(), text.c_str());
  std::fflush(stdout); // a broken invariant aborts the run
}

void keyspaces_world::complain(const std::string& who, const std::string& what) {
  if (what.empty() || !complaint_.empty()) return;
  complaint_ = who + ": " + what;
  for (keyspaces_member& m : members_)
    for (const auto& [id, s] : m.is_up() ? m.the_node().board().groups() : node::group_board::standings())
      note(name_of(node_id(m.host())) + ", group " + std::to_string(id.value()) + ": leader " + name_of(s.leader) +
           ", applied " + std::to_string(s.applied.value()) + ", " + std::to_string(s.voters.size()) + " voters" +
           (s.ready ? "" : ", not ready"));
  note("FAILED: " + complaint_);
}

} // namespace quorumd::sim
