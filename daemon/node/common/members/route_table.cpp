#include "daemon/node/common/members/route_table.hpp"

#include "consensus/raft/quorum.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>
#include <cstddef>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

client::member_routes cut_to_status(client::member_routes r) {
  constexpr std::size_t item_overhead = 24; // pointers, numbers and padding
  std::size_t bytes = 0;
  const auto is_too_much = [&](const std::string& name) {
    bytes += name.size() + item_overhead;
    r.partial = bytes > wire::status_bytes_max / 2;
    return r.partial;
  };
  std::erase_if(r.domains, is_too_much);
  std::erase_if(r.default_certificates, is_too_much);
  std::erase_if(r.ports, [&](const client::port_route& p) { return is_too_much(p.keyspace); });
  return r;
}

void unite_names(std::vector<std::string>& all, const std::vector<std::string>& more) {
  all.insert(all.end(), more.begin(), more.end());
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
}

void unite_routes(client::member_routes& all, const client::member_routes& more) {
  unite_names(all.domains, more.domains);
  all.asks_certificates = all.asks_certificates || more.asks_certificates;
  all.default_closed = all.default_closed || more.default_closed;
}

} // namespace

const client::member_routes* cluster_routes::of(node_id member) const {
  const auto found = others.find(member);
  return found != others.end() ? &found->second.routes : nullptr;
}

std::string cluster_routes::closure(const roster& members) const {
  if (!common.default_closed) return {};
  if (own.default_closed) return "its configuration has keyspaces.default_closed";
  std::vector<std::string> names;
  for (const auto& [id, its] : others)
    if (its.routes.default_closed) names.push_back(members.name_of(id));
  std::ranges::sort(names);
  if (!names.empty()) return std::format("{} reported keyspaces.default_closed", joined(names));
  return "the file 'routes' is damaged, and some members have not answered since. Start, replace or remove those";
}

bool cluster_routes::is_disputed(std::string_view keyspace, std::uint16_t port) const {
  const auto is_same = [&](const client::port_route& p) { return p.port == port && p.keyspace == keyspace; };
  const auto is_taken = [&](const client::port_route& p) { return p.port == port && !p.keyspace.empty(); };
  std::size_t agree = 0;
  std::size_t object = 0;
  const auto count = [&](const client::member_routes& r) {
    if (std::ranges::any_of(r.ports, is_same)) // a member with several addresses may use a port twice
      ++agree;
    else if (!r.partial && std::ranges::any_of(r.ports, is_taken))
      ++object;
  };
  count(own);
  for (const auto& [id, its] : others) count(its.routes);
  return object != 0 && object >= agree;
}

route_table::route_table(client::member_routes own, std::string host, bool is_settled)
    : report_(cut_to_status(own)) {
  publish({.own = std::move(own), .host = std::move(host), .is_settled = is_settled});
}

std::shared_ptr<const cluster_routes> route_table::now() const {
  const std::lock_guard lock(mutex_);
  return now_;
}

void route_table::restore(std::optional<routes_by_member> saved) {
  if (now_->is_settled) return; // it exchanges no routes
  cluster_routes next = *now_;
  next.are_lost = !saved;
  if (saved) next.others = std::move(*saved);
  for (auto& [id, its] : next.others) its.is_saved = true;
  publish(std::move(next));
}

void route_table::learn(node_id member, told_routes its) {
  if (const auto known = now_->others.find(member); known != now_->others.end() && known->second == its) return;
  cluster_routes next = *now_;
  next.others[member] = std::move(its);
  publish(std::move(next));
}

void route_table::follow(node_id self, const roster& newest, const membership& applied, const peer_map& peers) {
  if (newest.members.voters.empty()) return;
  const auto has_left = [&](const routes_by_member::value_type& other) {
    const node_id id = other.first;
    // A removal may be undone until it is applied, and this member may not know of a new member yet.
    const bool is_member =
        newest.records.contains(id) || applied.roster().records.contains(id) || (peers.contains(id) && peers.at(id).up);
    return !is_member || applied.is_void(other.second.data);
  };
  const auto has_answered = [&](node_id id) {
    const auto its = now_->others.find(id);
    return id == self || (its != now_->others.end() && !its->second.is_saved);
  };
  const auto may_have_unknown_routes = [&](const member_records::value_type& m) {
    const bool is_vacant = applied.is_void(m.second.void_data) && !applied.recorded(m.first);
    return !is_vacant && !has_answered(m.first);
  };
  const bool are_lost = now_->are_lost && std::ranges::any_of(newest.records, may_have_unknown_routes);
  const bool is_settled = now_->is_settled || (!are_lost && raft::quorum_holds(newest.members, has_answered));
  if (are_lost == now_->are_lost && is_settled == now_->is_settled && std::ranges::none_of(now_->others, has_left))
    return;
  cluster_routes next = *now_;
  next.are_lost = are_lost;
  next.is_settled = is_settled;
  std::erase_if(next.others, has_left);
  publish(std::move(next));
}

void route_table::publish(cluster_routes next) {
  next.common = {.default_closed = next.are_lost, .default_certificates = next.own.default_certificates};
  unite_routes(next.common, next.own);
  for (const auto& [id, its] : next.others) {
    unite_routes(next.common, its.routes);
    // The restart may be meant to withdraw a certificate.
    if (!its.is_saved) unite_names(next.common.default_certificates, its.routes.default_certificates);
  }
  // The other members' files do not name the host of a new member yet.
  if (next.own.domains.empty() && !next.common.domains.empty() && !next.host.empty())
    unite_names(next.common.domains, {next.host});
  auto made = std::make_shared<const cluster_routes>(std::move(next));
  const std::lock_guard lock(mutex_);
  now_ = std::move(made);
  ++changes_;
}

} // namespace quorumd::node
