#include "tests/sim/usage/routed_tenants.hpp"

#include "tests/sim/usage/proven_streams.hpp"

#include "rpc.pb.h"

#include <algorithm>
#include <array>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace pb = etcdserverpb;

routed_tenants::routed_tenants(client_host& h, keyspace_records& r)
    : host_(h)
    , cluster_(h.nodes())
    , random_(h.clock().random().fork(3202))
    , routes_(cluster_, random_.fork(100))
    , names_{{identity_of(0, node_id(1)).cluster.value(), "default"}} {
  for (std::size_t n = 0; n != route_settings::tenants; ++n)
    tenants_.emplace_back(h, r, random_.fork(n), route_settings::tenant_name(n));
}

void routed_tenants::start(coro::time_point until) {
  for (std::size_t n = 1; n != tenants_.size(); ++n) // the first keyspace never exists
    host_.spawn([&] { return tenants_[n].run(until); });
  for (int n = 0; n != 6; ++n) host_.spawn([&] { return wander(until, 0); });
}

void routed_tenants::finish() {
  for (int n = 0; n != 6; ++n) host_.spawn([this] { return wander({}, 8); });
  const std::vector<node_id> voters = cluster_.voters();
  for (const node_id id : cluster_.with_data()) {
    visit v = draw();
    v.member = id;
    v.certificate = v.tenant;
    const tenant_life::facts& f = tenants_[v.tenant].now();
    const bool has_route = routes_.of(id).asks_certificates && (v.by != route::port || routes_.of(id).ports.size() > 1);
    if (f.is_created && !f.is_doomed && has_route && routes_.is_informed(id) && std::ranges::count(voters, id) != 0)
      host_.spawn([&] { return insist(v); });
  }
  if (!host_.finish("a tenant's wait for its keyspace")) return;
  const change_history& history = cluster_.changes().history();
  for (std::size_t i = 0; i != history.size(); ++i)
    if (const auto found = foreign_keys_.find(history[i].key); found != foreign_keys_.end())
      host_.complain(text_of(found->second), "default has the " + describe(history[i]));
}

coro::task<void> routed_tenants::insist(visit v) {
  for (bool is_served = false; !is_served;) {
    co_await host_.loop().timers().sleep_for(100ms);
    is_served = co_await make(v);
  }
}

coro::task<void> routed_tenants::wander(coro::time_point until, int visits) {
  for (; host_.clock().now() < until || visits > 0; --visits) {
    if (cluster_.the_plan().closes_default && random_.below(5) == 0)
      co_await visit_default();
    else
      co_await make(draw());
    if (visits <= 0) co_await host_.loop().timers().sleep_for(random_.between(1ms, cluster_.the_plan().trouble / 30));
  }
}

routed_tenants::visit routed_tenants::draw() {
  visit v{.member = draw_running(cluster_, random_), .tenant = random_.below(tenants_.size())};
  // A certificate selects nothing before it is listed, and a member that lags may answer its stale reads in `default`.
  v.by = static_cast<route>(random_.below(tenants_[v.tenant].now().is_created ? 3 : 2));
  v.what = static_cast<operation>(random_.below(v.by == route::certificate ? 2 : 3));
  v.certificate = v.by == route::certificate || random_.coin() ? v.tenant : random_.below(tenants_.size());
  return v;
}

channel::target routed_tenants::target_of(const visit& v) const {
  const std::string host = name_of(v.member);
  const std::string named = tenants_[v.tenant].name() + "." + route_settings::domain;
  return {{host, v.by == route::port ? route_settings::tenant_port(v.tenant) : route_settings::common_port},
          handshake_with(v.by == route::server_name ? named : host, tenants_[v.certificate].name())};
}

std::string routed_tenants::text_of(const visit& v) const {
  static constexpr std::array operations{"a put", "a get", "a stale get"};
  static constexpr std::array routes{"port", "server name", "certificate"};
  return operations[static_cast<std::size_t>(v.what)] + (" for " + tenants_[v.tenant].name()) + " by " +
         routes[static_cast<std::size_t>(v.by)] + " at " + name_of(v.member) +
         (routes_.of(v.member).asks_certificates ? "" : ", which asks for no certificates");
}

coro::task<bool> routed_tenants::make(visit v) {
  const tenant_life& tenant = tenants_[v.tenant];
  const tenant_life::facts before = tenant.now();
  // Claims are in group 1's log, for which a read in another group does not wait.
  const bool may_miss_claim = cluster_.up(v.member) && cluster_.the_node(v.member).groups().count() > 1 &&
                              !cluster_.the_node(v.member).keyspaces().claim_on(tenants_[v.certificate].name());
  const bool is_foreigner = v.certificate != v.tenant && tenants_[v.certificate].now().is_created && !may_miss_claim;
  const bool was_informed = routes_.is_informed(v.member);
  const std::uint64_t start = cluster_.starts(v.member);
  const std::string key = "visit/" + std::to_string(++visits_);
  const std::string who = text_of(v);
  host_.note(who + " begins: " + key);
  channel by(host_, target_of(v));
  const std::optional<std::uint64_t> reached = co_await ask(by, v.what, key);

  // A member cannot follow a route that nobody has told it.
  if (!was_informed || start != cluster_.starts(v.member)) co_return reached.has_value();
  foreign_keys_.emplace(key, v);
  const bool is_denied = by.error().says("does not exist") || by.error().says("no longer lists");
  if (is_denied && before.is_created && !tenant.now().is_doomed) host_.complain(who, by.error().text);
  if (!reached) co_return false;
  ++cluster_.counts()[counter::routed_answers];
  if (const std::string& name = names_.try_emplace(*reached, tenant.name()).first->second; name != tenant.name())
    host_.complain(who, "it reaches " + name);
  if (!tenant.now().is_requested) host_.complain(who, "it is served before the keyspace's creation");
  if (is_foreigner && before.has_users && v.what != operation::stale_get)
    host_.complain(who, "the certificate of " + tenants_[v.certificate].name() + " counts as a user");
  co_return true;
}

coro::task<void> routed_tenants::visit_default() {
  const node_id member = draw_running(cluster_, random_);
  if (!routes_.is_informed(member)) co_return;
  const std::uint64_t start = cluster_.starts(member);
  const std::string certificate = random_.pick(std::array{"", "unlisted", route_settings::default_certificate});
  channel by(host_, {{name_of(member), route_settings::common_port}, handshake_with("", certificate)});
  const std::optional<std::uint64_t> reached = co_await ask(by, static_cast<operation>(random_.below(3)), "visit");
  const bool is_listed = certificate == route_settings::default_certificate && routes_.of(member).asks_certificates;
  if (is_listed && by.error().says("is closed")) host_.complain(name_of(member), "it refuses a listed certificate");
  if (reached && !is_listed && start == cluster_.starts(member))
    host_.complain(name_of(member), "it serves an unlisted client in the closed keyspace 'default'");
}

coro::task<std::optional<std::uint64_t>> routed_tenants::ask(channel& by, operation what, std::string key) {
  if (what == operation::put) {
    pb::PutRequest put;
    put.set_key(key);
    pb::PutResponse written;
    const bool is_written = co_await by.call(etcd_method::put, put, written);
    co_return is_written ? std::optional(written.header().cluster_id()) : std::nullopt;
  }
  pb::RangeRequest get;
  get.set_key(key);
  get.set_serializable(what == operation::stale_get);
  pb::RangeResponse found;
  const bool is_read = co_await by.call(etcd_method::range, get, found);
  co_return is_read ? std::optional(found.header().cluster_id()) : std::nullopt;
}

} // namespace quorumd::sim
