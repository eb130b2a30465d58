#include "tests/sim/hotstuff/hotstuff_checker.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/history.hpp"

#include <variant>

namespace quorumd::sim {
namespace {

/// Whether the command is one that only a Raft leader or an administrator may give.
bool is_privileged(const kv::logged_command& c, const ledger::charter& by) {
  if (const auto* settings = std::get_if<kv::configure>(&c.what))
    return settings->quota_bytes != by.settings.quota_bytes;
  if (const auto* raise = std::get_if<kv::raise_level>(&c.what)) return raise->level != ledger::store_level;
  if (const auto* compact = std::get_if<kv::compact>(&c.what)) return !compact->automatic;
  return c.by || std::holds_alternative<kv::auth_command>(c.what) || std::holds_alternative<kv::pass_time>(c.what) ||
         std::holds_alternative<kv::expire_lease>(c.what) || std::holds_alternative<kv::checkpoint_leases>(c.what);
}

} // namespace

class hotstuff_checker::events final : public node::observer {
 public:
  events(hotstuff_checker& c, const member_plan& m)
      : checker_(c)
      , member_(m)
      , host_(c.cluster_.machine_of(m.machine_id())) {}

 private:
  void entry_applied(const entry& e, const kv::store& store) override {
    if (!member_.lies) checker_.applied(member_, e, store);
  }
  void snapshot_installed(log_index at) override {
    ++checker_.cluster_.counts()[counter::snapshots_installed];
    host_.tell(told::topic::snapshot, "installed the snapshot of block " + std::to_string(at.value()));
  }
  void member_refused(node_id id, const std::string& why) override {
    if (!host_.crashed && checker_.plan_.is_correct(id))
      host_.blame("refuses " + checker_.plan_.find(id)->name() + ": " + why);
  }
  void corrupt(const std::string& why) override {
    if (!host_.crashed) host_.blame("calls itself corrupt: " + why);
  }
  void ordering_changed(const std::string& what) override { host_.note(what); }
  void ordering_trouble(const std::string& what) override { host_.note(what); }
  void space_changed(bool accepting, const std::string& detail) override {
    if (!accepting) ++checker_.cluster_.counts()[counter::full_disks];
    host_.note(accepting ? "has space again" : detail);
  }

  hotstuff_checker& checker_;
  const member_plan& member_;
  const machine& host_;
};

hotstuff_checker::hotstuff_checker(cluster& c)
    : cluster_(c)
    , plan_(*c.the_plan().charter) {
  prng random = c.clock().random().fork(1500);
  for (const member_plan& m : plan_.members) {
    observers_.push_back(std::make_unique<events>(*this, m));
    c.clock().set_calendar(m.host, plan_.draw_calendar(random));
    storage::write_new_key(c.disk(m.machine_id()).files(), "/data", "the node gets its key from the plan").value();
    if (m.lies) liar_ = std::make_unique<liar>(c.machine_of(m.machine_id()), votes_, random.fork(1));
  }
}

hotstuff_checker::~hotstuff_checker() = default;

node::observer& hotstuff_checker::observer_of(node_id id) {
  return *observers_[id.value() - 1];
}

void hotstuff_checker::starting(node_id id) {
  const member_plan& m = plan_.on(id);
  const machine& host = cluster_.machine_of(id);
  host.proc->follow_charter({host.charter != nullptr ? *host.charter : plan_.first, votes_.keys_for(m, host.starts),
                             m.listed.key, plan_.timeout, plan_.light_bytes},
                            m.lies ? &liar_->network() : nullptr);
}

void hotstuff_checker::stepped(node_id ran) {
  if (!ran || plan_.on(ran).lies) return;
  const node::core_driver* const driver = driver_of(cluster_.machine_of(ran));
  if (driver == nullptr) return;
  states_.look_at(plan_.on(ran), cluster_.the_node(ran).the_hotstuff());
  survivors_.look_at(ran);
  if (liar_ && cluster_.clock().now() >= ask_again_) ask_status(ran);
  has_next_charter_ = has_next_charter_ || driver->book().in_force()->serial == 2;
  const hotstuff::core& core = *driver->core();
  const std::pair now(core.members().epoch.value(), core.view().value());
  if (now <= newest_) return;
  if (std::exchange(newest_, now).first == now.first) ++view_changes_;
  if (leader_) cluster_.machine_of(leader_).ends(told::topic::leads);
  leader_ = plan_.find(core.leader())->machine_id();
  cluster_.machine_of(leader_).begins(told::topic::leads, "leads view " + std::to_string(now.second) + " of epoch " +
                                                              std::to_string(now.first));
}

/// The liar's row must not pass for that of another member.
void hotstuff_checker::ask_status(node_id at) {
  ask_again_ = cluster_.clock().now() + std::chrono::seconds(2);
  const auto check = [&members = plan_, &host = cluster_.machine_of(at)](const std::vector<client::status_row>& rows) {
    for (const client::status_row& row : rows)
      if (const member_plan* const about = members.find(row.id);
          about == nullptr || about->name() != row.name || (!about->lies && !row.corrupt.empty()))
        host.blame("shows a false status of " + row.name);
  };
  cluster_.the_node(at).call([check](node::keyspace& k) { k.cluster().collect_status(check); });
}

/// The linearizability checker explains the changes of the usual clients' keys. This function explains the liar's.
void hotstuff_checker::applied(const member_plan& m, const entry& e, const kv::store& store) {
  if (states_.applied(m, e, store) && e.kind() == entry_kind::command) {
    const std::string name = "entry " + std::to_string(e.index().value());
    const auto c = kv::decode_command(e.payload());
    if (!c || is_privileged(*c, plan_.first)) return cluster_.complain(name + " has a command that no member may give");
    const kv::history h(store);
    for (std::size_t i = h.find({revision(cluster_.changes().history().last() + 1)}); liar_ && i != h.size(); ++i) {
      if (h[i].kv.value == forged_value) cluster_.complain(name + " comes from a forged command");
      if (h[i].kv.key.ends_with("/own") && !liars_values_.insert(kv::hash_of_text(h[i].kv.value)).second)
        cluster_.complain(name + " repeats a command");
    }
  }
  cluster_.applied(m.machine_id(), e, store);
}

node_id hotstuff_checker::leader() const {
  return leader_ && cluster_.up(leader_) ? leader_ : node_id();
}

std::vector<node_id> hotstuff_checker::members() const {
  std::vector<node_id> all;
  for (const member_plan& m : plan_.members)
    if (!m.lies && !(has_next_charter_ ? m.leaves : m.joins)) all.push_back(m.machine_id());
  return all;
}

std::string hotstuff_checker::why_not_settled() const {
  for (const node_id id : members()) {
    if (!cluster_.up(id)) return name_of(id) + " is not up";
    if (cluster_.the_node(id).the_keyspace().store().applied() < cluster_.changes().last())
      return name_of(id) + " has not applied the log";
    const node::core_driver* const driver = driver_of(cluster_.machine_of(id));
    if (plan_.has_pledges() && driver != nullptr && driver->core()->has_timed_out() &&
        plan_.is_correct(driver->core()->leader()))
      return name_of(id) + " has timed out alone, and does not vote";
  }
  return {};
}

std::uint32_t hotstuff_checker::situation() const {
  std::uint32_t s = leader() && !plan_.on(leader_).lies ? 1 : 0;
  for (const node_id id : members()) {
    const node::core_driver* const driver = driver_of(cluster_.machine_of(id));
    if (driver == nullptr)
      s += 16;
    else if (driver->core()->members().epoch.value() != newest_.first)
      s |= 4U;
    else if (driver->core()->view().value() != newest_.second)
      s |= 2U;
  }
  return s;
}

std::string hotstuff_checker::standing(node_id id) const {
  const node::core_driver* const driver = driver_of(cluster_.machine_of(id));
  if (driver == nullptr) return "without a state";
  return "at block " + std::to_string(driver->book().height().value()) + ", in view " +
         std::to_string(driver->core()->view().value()) + " of epoch " +
         std::to_string(driver->core()->members().epoch.value());
}

} // namespace quorumd::sim
