#include "daemon/node/members/route_table.hpp"

#include "wire/peer_message.hpp"

#include <algorithm>
#include <cstddef>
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
  unite_names(all.default_certificates, more.default_certificates);
  all.asks_certificates = all.asks_certificates || more.asks_certificates;
  all.default_closed = all.default_closed || more.default_closed;
}

} // namespace

const client::member_routes* cluster_routes::of(node_id member) const {
  const auto found = others.find(member);
  return found != others.end() && found->second ? &*found->second : nullptr;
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
  for (const auto& [id, its] : others)
    if (its) count(*its);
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

void route_table::learn(node_id member, const std::optional<client::member_routes>& its) {
  if (const auto known = now_->others.find(member); known != now_->others.end() && known->second == its) return;
  cluster_routes next = *now_;
  next.others[member] = its;
  publish(std::move(next));
}

void route_table::forget_if(const std::function<bool(node_id)>& is_gone) {
  const auto has_left = [&](const auto& other) { return is_gone(other.first); };
  if (std::ranges::none_of(now_->others, has_left)) return;
  cluster_routes next = *now_;
  std::erase_if(next.others, has_left);
  publish(std::move(next));
}

void route_table::settle() {
  if (now_->is_settled) return;
  cluster_routes next = *now_;
  next.is_settled = true;
  publish(std::move(next));
}

void route_table::publish(cluster_routes next) {
  next.common = {};
  unite_routes(next.common, next.own);
  for (const auto& [id, its] : next.others)
    if (its) unite_routes(next.common, *its);
  // The other members' files do not name the host of a new member yet.
  if (next.own.domains.empty() && !next.common.domains.empty() && !next.host.empty())
    unite_names(next.common.domains, {next.host});
  auto made = std::make_shared<const cluster_routes>(std::move(next));
  const std::lock_guard lock(mutex_);
  now_ = std::move(made);
  ++changes_;
}

} // namespace quorumd::node
