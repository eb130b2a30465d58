#include "tests/sim/usage/inspector.hpp"

#include "tests/sim/etcd/text_client.hpp"
#include "tests/sim/keyspaces/keyspace_user.hpp"

#include "rpc.pb.h"

#include <algorithm>
#include <set>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace pb = etcdserverpb;

void inspector::start(coro::time_point until) {
  closes_until_ = until;
  for (int n = 0; n != 2; ++n) host_.spawn([&] { return wander(until); });
}

/// A page may refuse a stranger, but it must exist.
void inspector::check_page(node_id member, const std::string& path) {
  const etcd::text_client get(host_, member, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
  if (!host_.until([&] { return get.has("\r\n") || !cluster_.up(member); }, 10 * call_timeout(plan_)) ||
      get.has("HTTP/1.1 404"))
    host_.complain(name_of(member), "it does not serve " + path);
}

void inspector::finish() {
  for (const char* path : {"/health", "/livez", "/readyz", "/version", "/metrics", "/debug/vars"})
    check_page(draw_running(cluster_, random_), path);
  for (const node_id id : cluster_.members()) host_.spawn([&] { return inspect(id); });
  if (!host_.finish("an inspection") || plan_.charter) return;
  host_.spawn([this] { return add_absent_member(); });
  host_.finish("the removal of a member that never started");
}

std::uint64_t inspector::id_of(node_id machine) const {
  return (plan_.charter ? plan_.charter->on(machine).id() : machine).value();
}

coro::task<void> inspector::wander(coro::time_point until) {
  while (host_.clock().now() < until) {
    co_await inspect(draw_running(cluster_, random_));
    co_await host_.loop().timers().sleep_for(random_.between(1ms, plan_.trouble / 10));
  }
}

coro::task<void> inspector::inspect(node_id member) {
  const bool is_tenant = plan_.load.keyspaces != 0 && random_.coin();
  const std::string name = keyspace_name(is_tenant ? draw_keyspace(random_, plan_.load.keyspaces) : 0);
  const channel::target to = is_tenant
                                 ? channel::target{client_endpoint_of(member), client::greeting_for_keyspace(name)}
                                 : channel::to_default(cluster_, member);
  visit v{channel(host_, to), member, is_tenant, name + " at " + name_of(member)};
  const bool has_status = co_await check_status(v);
  if (!has_status) co_return;
  ++cluster_.counts()[counter::inspections];
  co_await check_members(v);
  co_await check_clients(v, is_tenant ? name : "");
  const bool has_hash = co_await check_hash(v, 0);
  if (!has_hash) co_return;
  // Other visits are likely to ask for the same round revision.
  const std::int64_t past = std::max(v.compacted, v.current - v.current % (std::int64_t{1} << random_.below(8)));
  co_await check_hash(v, past);
  if (const etcd::ending why = v.by.error(); why.code == etcd::ending::out_of_range) {
    const bool knows_floor = co_await check_hash(v, 0);
    if (knows_floor && past >= v.compacted)
      host_.complain(v.who, "the readable revision " + std::to_string(past) + " has no hash: " + why.text);
  }
  // HotStuff's snapshots must equal those of earlier versions, which lack that revision's deletions.
  if (v.compacted > 1 && !plan_.charter) co_await check_oldest_events(v);
}

coro::task<bool> inspector::check_status(visit& v) {
  const pb::StatusRequest request;
  pb::StatusResponse s;
  const bool is_answered = co_await v.by.call(etcd_method::status, request, s);
  if (!is_answered) co_return false;
  v.current = s.header().revision();
  if (s.dbsize() <= 0 || s.dbsizeinuse() != s.dbsize()) // tools defragment by their ratio
    host_.complain(v.who, "Status says that it uses " + std::to_string(s.dbsizeinuse()) + " of " +
                              std::to_string(s.dbsize()) + " bytes");
  if (s.header().member_id() != id_of(v.member)) host_.complain(v.who, "Status names another member");
  if (v.is_tenant) co_return true;
  if (static_cast<std::uint64_t>(v.current) > cluster_.changes().history().last())
    host_.complain(v.who, "Status has an uncommitted revision");
  if (!plan_.charter && s.leader() != 0 && leaders_.try_emplace(s.raftterm(), s.leader()).first->second != s.leader())
    host_.complain(v.who, "Status names a second leader of term " + std::to_string(s.raftterm()));
  co_return true;
}

coro::task<bool> inspector::check_hash(visit& v, std::int64_t at) {
  pb::HashKVRequest request;
  request.set_revision(at);
  pb::HashKVResponse r;
  const bool is_answered = co_await v.by.call(etcd_method::hash_kv, request, r);
  if (!is_answered) co_return false;
  v.compacted = r.compact_revision();
  const auto known = hashes_.try_emplace({r.header().cluster_id(), v.compacted, r.hash_revision()}, r.hash()).first;
  if (known->second != r.hash() || (at != 0 && at != r.hash_revision()))
    host_.complain(v.who, "revision " + std::to_string(r.hash_revision()) + " has two hashes, or was not requested");
  co_return true;
}

coro::task<void> inspector::check_members(visit& v) {
  pb::MemberListRequest request;
  request.set_linearizable(random_.coin());
  pb::MemberListResponse r;
  const bool is_answered = co_await v.by.call(etcd_method::member_list, request, r);
  if (!is_answered) co_return;
  std::set<std::uint64_t> listed;
  for (const pb::Member& m : r.members())
    if (!listed.insert(m.id()).second || m.peerurls_size() != 1 || !m.peerurls(0).ends_with("//" + m.name() + ":2380"))
      host_.complain(v.who, "MemberList has a wrong row: " + m.ShortDebugString());
  if (plan_.spares != 0 || (plan_.charter && plan_.charter->next)) co_return;
  std::set<std::uint64_t> serving; // a witness refuses tenants
  for (const node_id id : cluster_.ids()) serving.insert(id_of(id));
  if (v.is_tenant && plan_.first_witness) serving.erase(*serving.rbegin());
  if (listed != serving)
    host_.complain(v.who, "MemberList names " + std::to_string(listed.size()) + " members, and not the " +
                              std::to_string(serving.size()) + " that serve it");
}

coro::task<void> inspector::check_clients(visit& v, std::string keyspace) {
  using enum client::clients_action;
  client::client_options way{.endpoints = {{admin_endpoint_of(v.member), {}}}};
  way.keyspace = keyspace;
  way.software = "inspector";
  client::client& by = host_.open(way);
  co_await check_usage(v, by);
  const client::clients_request question{random_.coin() ? list : busiest};
  const auto answer = co_await by.call(question, host_.loop().now() + call_timeout(plan_));
  const auto seen = answer ? std::get<client::clients_reply>(answer->reply.body) : client::clients_reply{.more = true};
  const auto is_foreign = [&](const auto& row) { return v.is_tenant && row.keyspace != keyspace; };
  if (std::ranges::any_of(seen.clients, is_foreign) || std::ranges::any_of(seen.prefixes, is_foreign))
    host_.complain(v.who, "it shows the clients of another keyspace");
  if (question.action == list && !seen.more &&
      std::ranges::count(seen.clients, way.software, &client::client_row::agent) == 0)
    host_.complain(v.who, "the list of clients lacks the one that asks");
  if (std::ranges::any_of(seen.clients, [](const auto& row) { return row.watches > 1'000'000; }))
    host_.complain(v.who, "a client has ended more watches than it began");
  if (!seen.clients.empty() && host_.clock().now() + call_timeout(plan_) < closes_until_) {
    const client::clients_request order{close, random_.pick(seen.clients).id};
    (void)co_await by.call(order, host_.loop().now() + call_timeout(plan_));
  }
  co_await host_.close(&by);
}

/// Between two reads of one revision, `du` finds their number of keys.
coro::task<void> inspector::check_usage(visit& v, client::client& by) {
  static constexpr std::array kinds{kv::range_kind::keys, kv::range_kind::usage, kv::range_kind::keys};
  constexpr std::string_view all("\0", 1);
  std::vector<kv::range_reply> found;
  for (const kv::range_kind kind : kinds) {
    const client::range_read read{
        .request = {.key = all, .range_end = all, .count_only = true, .kind = kind, .folder_depth = 1}};
    const auto answer = co_await by.call(read, host_.loop().now() + call_timeout(plan_));
    if (!answer) co_return;
    found.push_back(std::get<kv::range_reply>(answer->reply.body));
  }
  std::uint64_t keys = 0;
  for (const kv::folder_usage& f : *found[1].usage) keys += f.keys;
  if (found[0].revision == found[2].revision && !found[1].more && keys != found[0].count)
    host_.complain(v.who, "du finds " + std::to_string(keys) + " of " + std::to_string(found[0].count) + " keys");
}

coro::task<void> inspector::check_oldest_events(visit& v) {
  const std::int64_t from = v.compacted;
  const std::string what = "a watch from the compacted revision " + std::to_string(from);
  pb::WatchRequest request;
  request.mutable_create_request()->set_key(std::string(1, '\0'));
  request.mutable_create_request()->set_range_end(std::string(1, '\0'));
  request.mutable_create_request()->set_start_revision(from);
  const std::uint64_t call = v.by.begin(etcd_method::watch, request);
  pb::WatchResponse r;
  while (!r.canceled() && r.events_size() == 0) {
    const bool is_answered = co_await v.by.next(call, r, call_timeout(plan_));
    if (!is_answered) co_return;
  }
  if (r.compact_revision() != 0 && r.cancel_reason().empty()) { // with a reason, its events were too large
    const bool knows_floor = co_await check_hash(v, 0);
    if (knows_floor && v.compacted == from) host_.complain(v.who, what + " is refused");
  }
  if (v.is_tenant) co_return;
  const change_history& history = cluster_.changes().history();
  std::size_t i = history.find({static_cast<std::uint64_t>(from)});
  const auto got = etcd::read_watch(r.SerializeAsString());
  for (const seen_change& e : got.value().events) {
    if (i >= history.size() || e.key != history[i].key || e.is != history[i].is)
      host_.complain(v.who, what + " gets the " + describe(e) + " out of turn");
    ++i;
  }
}

coro::task<void> inspector::add_absent_member() {
  pb::MemberAddRequest add;
  add.add_peerurls("http://" + address_of(without_machine));
  add.set_islearner(random_.coin());
  pb::MemberAddResponse added;
  channel first(host_, {admin_endpoint_of(random_.pick(cluster_.with_data()))});
  const std::uint64_t call = first.begin(etcd_method::member_add, add);
  const bool is_added = co_await first.next(call, added, 2 * plan_.port.session.timeout_default);
  if (is_added && (added.member().id() != without_machine.value() || added.member().islearner() != add.islearner()))
    host_.complain("MemberAdd", "it answers " + add.ShortDebugString() + " with " + added.member().ShortDebugString());
  // The change needs several syncs in a row, and more if a group's leader moves meanwhile.
  const bool has_time = 10 * plan_.log_worker.most < plan_.port.session.timeout_default;
  // Otherwise another change may be in flight.
  if (!is_added && has_time && plan_.spares == 0) host_.complain("MemberAdd", first.error().text);

  pb::MemberRemoveRequest removal;
  removal.set_id(without_machine.value());
  const auto lists_it = [this](node_id id) {
    return cluster_.the_node(id).the_raft().members().tracker().in_force().records.contains(without_machine);
  };
  while (!cluster_.leader() || lists_it(cluster_.leader())) {
    channel by(host_, {admin_endpoint_of(draw_running(cluster_, random_))});
    pb::MembersResponse left;
    co_await by.call(etcd_method::member_remove, removal, left);
    co_await host_.loop().timers().sleep_for(100ms);
  }
}

} // namespace quorumd::sim
