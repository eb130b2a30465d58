#include "daemon/telemetry/collector.hpp"

#include "daemon/telemetry/report.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

namespace quorumd::telemetry {
namespace {
/// Maximum reports at a time. Each takes some hundred kilobytes while it is made.
constexpr int under_way_max = 4;
} // namespace

struct collector::gathering {
  coro::loop& back;
  bool names_tenants;
  receiver done;
  raw_report raw{};
  std::unique_ptr<node::group_metrics> further{}; ///< the sum of the further groups
  node::queue_depths further_depths{};
  std::uint64_t further_copied_ms = UINT64_MAX; ///< the oldest of their last copies
};

collector::collector(node::node& n, const api::client_port& port, std::vector<coro::loop*> loops, const coro::clock& c)
    : node_(n)
    , port_(port)
    , loops_(std::move(loops))
    , clock_(c)
    , begun_(c.now()) {}

bool collector::report(coro::loop& back, bool names_tenants, receiver done) {
  if (under_way_.fetch_add(1) >= under_way_max) {
    under_way_.fetch_sub(1);
    return false;
  }
  visit(std::make_shared<gathering>(back, names_tenants, std::move(done)), 0);
  return true;
}

/// Visits each loop in turn, then returns to the first.
void collector::visit(const std::shared_ptr<gathering>& g, std::size_t next) {
  if (next < loops_.size()) {
    loops_[next]->post([this, g, next] {
      look_at_loop(*g, *loops_[next]);
      visit(g, next + 1);
    });
    return;
  }
  g->back.post([this, g] {
    raw_report& r = g->raw;
    if (g->further) r.group.add(*g->further);
    std::uint64_t& copied_ms = r.group.snapshots_sent.copied_unix_ms;
    copied_ms = std::min(copied_ms, g->further_copied_ms); // a backup needs all groups
    r.depths.add(g->further_depths);
    for (const client::group_report& its : r.row.further) r.corrupt = r.corrupt || !its.corrupt.empty();
    if (r.keyspaces && !g->names_tenants) r.keyspaces->largest.clear();
    r.conditions = node_.conditions().observed();
    for (health::condition& c : r.conditions)
      if (!g->names_tenants && health::kind_of(c).shown_to == health::audience::operators) c.subject.clear();
    r.log = node_.log().metrics();
    r.log_stats = node_.log().stats();
    r.connections = port_.connections();
    r.requests = port_.requests();
    r.exposed_ports = exposed_ports_;
    if (certificate_days_ != nullptr) r.certificate_days_left = *certificate_days_;
    wire::local_identity self = node_.self();
    self.members = node_.the_group().members();
    client::metrics_reply named_report = named(r, self);
    named_report.up = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - begun_);
    under_way_.fetch_sub(1);
    g->done(named_report);
  });
}

void collector::add_keyspaces(gathering& g, const node::group& of) const {
  raw_report& r = g.raw;
  if (node_.keyspaces().changes() == 0) return;
  if (!r.keyspaces) r.keyspaces.emplace();
  *r.keyspaces += of.keyspace_totals();
}

void collector::look_at_loop(gathering& g, coro::loop& l) {
  raw_report& r = g.raw;
  r.lags.emplace_back(l.name(), l.timers().lag());
  port_.add_to(r.sessions);
  if (&l == &node_.group_loop()) {
    node::group& group = node_.the_group();
    r.group = group.metrics();
    r.depths = group.depths();
    node::keyspace& keys = group.the_keyspace();
    r.row = keys.cluster().own_status();
    r.watches = keys.watching().count(clock_.now());
    r.leases = keys.store().leases().size();
    r.operations = keys.store().operations();
    r.auth_revision = keys.store().accounts().revision();
    for (const client::member_row& m : keys.cluster().members().rows)
      if (m.id == r.row.id) r.learner = m.role == client::member_role::learner;
    r.links = keys.cluster().links();
    r.full = keys.is_full();
    r.corrupt = !keys.corrupt().empty();
    r.nearly_full = keys.quota().is_nearly_used();
  }
  for (node::group* const one : node_.groups().groups_on(l)) {
    one->add_to(r.mailboxes);
    add_keyspaces(g, *one);
    if (one == &node_.the_group()) continue; // the sums begin with its figures
    if (!g.further) g.further = std::make_unique<node::group_metrics>();
    g.further->add(one->metrics());
    g.further_copied_ms = std::min(g.further_copied_ms, one->metrics().snapshots_sent.copied_unix_ms);
    r.leader_changes[one->group_number()] = one->metrics().leader_changes;
    g.further_depths.add(one->depths());
  }
  if (&l == &node_.network_loop()) r.peers = node_.transport().counters();
}

} // namespace quorumd::telemetry
