#include "daemon/node/control/peer_streams.hpp"

#include "wire/member_endpoints.hpp"

#include "daemon/node/common/members/beginning.hpp"
#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

peer_event event_of(node_id from, peer_event::kind what) {
  peer_event e;
  e.from = from;
  e.what = what;
  return e;
}

/// The member with that name or address, if its data directory is on record.
node_id started_before(const client::members_reply& all, const std::string& name,
                       const std::vector<std::string>& addresses) {
  for (const client::member_row& row : all.rows) {
    const auto is_its = [&](const std::string& address) { return wire::is_at(row.address, row.urls, address); };
    if (row.incarnation && (row.name == name || std::ranges::any_of(addresses, is_its))) return row.id;
  }
  return {};
}

/// Asks with the address that the cluster knows for the newcomer.
wire::admission answer_newcomer(cluster_view& cluster, const std::string& name,
                                const std::vector<std::string>& addresses) {
  const client::members_reply all = cluster.members();
  const roster listed = introduction_from(all).members;
  client::join_request r{.name = name, .address = addresses.empty() ? std::string() : addresses.front()};
  for (const std::string& address : addresses)
    if (listed.find_unnamed(address)) r.address = address;
  if (r.name.size() > client::member_name_max || r.address.size() > client::member_address_max)
    return {.id = {}, .term = {}, .refusal = "its name or its address is too long"};
  const member_service* const service = cluster.administration().members;
  const member_answer a =
      service != nullptr ? service->join(r) : member_answer{request_errc::refused, members_by_charter, {}};
  if (a.error != wire::request_errc::none)
    return {.id = started_before(all, name, addresses),
            .term = {},
            .refusal = a.text_with_advice(),
            .from_leader = a.error != wire::request_errc::not_leader};
  const introduction told = introduction_from(a.reply);
  return {.id = told.members.find_newcomer(r.name, r.address),
          .term = told.term,
          .roster = encode_roster(told.members),
          .from_leader = true};
}

/// Asks for the same change as an operator without --force. So it fails without a healthy majority, and while a member
/// of that name is connected.
void add_newcomer(keyspace& k, const client::member_spec& m, const member_receiver& done) {
  constexpr std::chrono::seconds timeout(4); // the newcomer waits for five
  client::member_change c{.action = client::member_action::add, .members = {m}};
  for (const client::member_row& row : k.cluster().members().rows) {
    if (row.name != m.name) continue;
    if (!wire::is_at(row.address, row.urls, m.address)) // a certificate may prove only the host
      return done(
          {request_errc::refused,
           std::format("{} is a member at {}. If it has moved, run 'quorumd member update'", m.name, row.address)});
    c = {.action = client::member_action::replace,
         .members = {{.name = m.name}},
         .promote = row.role == client::member_role::voter || row.promotes};
  }
  const auto by =
      std::make_shared<const credentials>(credentials{kv::caller::kind::member, "cluster.auto_join", {}, m.address});
  k.cluster().administration().members->change(c, at_follower::refuse, by, k.now() + timeout, done);
}

} // namespace

peer_streams::peer_streams(const wire::transport_options& o, const environment& outside)
    : outside_(outside)
    , name_(o.self.name)
    , transport_(outside_.network_loop, outside_.network, outside_.entropy, o, *this, outside_.peer_observer)
    , reachable_(o.self.members) {
  outside_.observer.members_known(reachable_);
}

void peer_streams::attach(group& g) {
  if (first_ == nullptr) first_ = &g;
  groups_.attach(g.group_number(), [&g](peer_event e) { g.deliver(std::move(e)); });
}

void peer_streams::admit(const membership& on_record, const std::vector<wire::member>& to_reach) {
  outside_.observer.members_known(to_reach);
  {
    const std::lock_guard lock(members_mutex_);
    members_ = on_record;
    reachable_ = to_reach;
  }
  outside_.network_loop.post([this, on_record, to_reach] {
    transport_.set_directories(on_record.directories());
    transport_.set_members(on_record.roster().index, on_record.roster().listed(), to_reach);
  });
}

void peer_streams::admit(log_index serial, const std::vector<wire::member>& to_reach) {
  outside_.observer.members_known(to_reach);
  {
    const std::lock_guard lock(members_mutex_);
    reachable_ = to_reach;
  }
  outside_.network_loop.post([this, serial, to_reach] { transport_.set_members(serial, to_reach, to_reach); });
}

void peer_streams::refuse(node_id id, const std::string& reason) {
  outside_.observer.member_refused(id, reason);
  outside_.network_loop.post([this, id, reason] { transport_.disconnect(id, reason); });
}

std::vector<wire::member> peer_streams::reachable() const {
  const std::lock_guard lock(members_mutex_);
  return reachable_;
}

void peer_streams::on_peer_up(node_id id, const wire::peer_info& info) {
  peer_event e = event_of(id, peer_event::kind::up);
  e.incarnation = info.incarnation;
  e.boot = info.boot;
  e.version = info.version;
  e.members_index = info.members_index;
  e.name = info.name;
  e.client_address = info.client_address;
  e.client_urls = info.client_urls;
  groups_.take(std::move(e));
}

void peer_streams::on_peer_down(node_id id, const std::string&) {
  groups_.take(event_of(id, peer_event::kind::down));
}

void peer_streams::on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold hold) {
  peer_event e = event_of(from, peer_event::kind::messages);
  e.messages = std::move(batch);
  e.hold = std::move(hold);
  groups_.take(std::move(e));
}

void peer_streams::on_peer_writable(node_id id, bool writable) {
  groups_.take(event_of(id, writable ? peer_event::kind::room : peer_event::kind::full));
}

void peer_streams::on_removed(node_id by, log_index at) {
  peer_event e = event_of(by, peer_event::kind::removed);
  e.members_index = at;
  groups_.take(std::move(e));
}

void peer_streams::on_started_before(const std::string& address) {
  if (founder_dir_)
    outside_.fatal.fatal(coro::fatal_cause::identity, already_bootstrapped(*founder_dir_, name_, address).message());
}

std::optional<std::string> peer_streams::check_incarnation(node_id id, incarnation seen, log_index members_index) {
  const std::lock_guard lock(members_mutex_);
  if (members_index > members_.changed_at()) return std::nullopt;
  return members_.objection(id, seen).transform(&wrong_directory::message);
}

void peer_streams::on_newcomer(std::string name, std::vector<std::string> addresses, bool may_add_itself,
                               std::function<void(wire::admission)> done) {
  const auto answer = [&l = outside_.network_loop, done = std::move(done)](wire::admission a) {
    l.post([done, a = std::move(a)] { done(a); });
  };
  first_->call([name = std::move(name), addresses = std::move(addresses), may_add_itself, answer](keyspace& k) {
    const wire::admission now = answer_newcomer(k.cluster(), name, addresses);
    if (!may_add_itself || !now.from_leader || now.refusal.empty()) return answer(now);
    add_newcomer(
        k, {.name = name, .address = addresses.front()}, [&k, name, addresses, answer](const member_answer& a) {
          answer(a.error == request_errc::none ? answer_newcomer(k.cluster(), name, addresses)
                                               : wire::admission{.refusal = a.text_with_advice(), .from_leader = true});
        });
  });
}

} // namespace quorumd::node
