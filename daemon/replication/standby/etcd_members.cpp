#include "daemon/replication/standby/etcd_members.hpp"

#include "daemon/replication/mirror/change_feed.hpp"
#include "wire/stray_http.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t addresses_bytes_max = 2048;
constexpr auto dial_timeout = 1s;
constexpr auto answer_timeout = 1500ms;
/// A proxy whose server is gone closes a connection within this time.
constexpr auto closing_time = 50ms;

/// Reads `HOST:PORT` with or without a scheme. Nothing for anything else, such as a Unix socket.
std::optional<coro::endpoint> endpoint_in(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  const auto at = url.contains("://") ? coro::parse_url(url) : coro::parse_endpoint(url);
  if (!at || !at->socket_path().empty()) return std::nullopt;
  return coro::endpoint{at->host, at->port};
}

coro::task<bool> stays_open(coro::loop* l, coro::network* plain, coro::endpoint at) {
  const auto dialed = co_await plain->connect(*l, std::move(at), dial_timeout);
  if (!dialed) co_return false;
  co_await l->timers().sleep_for(closing_time);
  std::array<std::byte, 1> greeting{};
  const auto read = (*dialed)->read_some(greeting);
  co_return read.has_value() || coro::would_block(read.error());
}

/// Each port of quorumd answers this request with its name, also if it expects TLS or another protocol.
coro::task<bool> answers_as_quorumd(coro::loop* l, coro::network* plain, coro::endpoint at) {
  constexpr std::string_view request = "GET /version HTTP/1.0\r\n\r\n";
  const auto dialed = co_await plain->connect(*l, std::move(at), dial_timeout);
  if (!dialed || !(*dialed)->write_some(std::as_bytes(std::span(request)))) co_return false;
  std::array<char, 256> answer{};
  for (const coro::time_point until = l->now() + answer_timeout; l->now() < until;) {
    const auto read = (*dialed)->read_some(std::as_writable_bytes(std::span(answer)));
    if (read) co_return std::string_view(answer.data(), *read).contains(wire::own_server_header);
    if (!coro::would_block(read.error())) break;
    co_await l->timers().sleep_for(2ms);
  }
  co_return false;
}

} // namespace

void etcd_members::note() {
  std::set<std::string> clients;
  std::set<std::string> peers;
  for (const coro::endpoint& e : source_.settings().endpoints) clients.insert(coro::to_string(e));
  const auto list = source_.call<mirror::pb::MemberListResponse>("Cluster/MemberList", mirror::pb::MemberListRequest());
  for (const mirror::pb::Member& m : list.members()) {
    std::vector<coro::endpoint> own;
    for (const std::string& url : m.clienturls())
      if (const auto e = endpoint_in(url)) own.push_back(*e);
    for (const coro::endpoint& e : own) clients.insert(coro::to_string(e));
    // A firewall may guard this port, and each dial would then lengthen the pause. But a member that is down may
    // return.
    const auto is_open = [this](const coro::endpoint& e) { return holds_connection(e); };
    for (const std::string& url : m.peerurls())
      if (const auto e = endpoint_in(url); e && (is_open(*e) || std::ranges::none_of(own, is_open)))
        peers.insert(coro::to_string(*e));
  }
  std::size_t bytes = 0;
  for (const auto* all : {&clients, &peers})
    for (const std::string& address : *all) bytes += address.size();
  if (bytes > addresses_bytes_max) throw refusal("the source has too many addresses");
  *target_.notes().mutable_members() = {clients.begin(), clients.end()};
  *target_.notes().mutable_peers() = {peers.begin(), peers.end()};
}

fence::finding etcd_members::check() {
  fence::finding all;
  for (const std::string& address : target_.notes().members()) {
    const auto e = endpoint_in(address);
    const fence::service one = e ? ask(*e) : fence::service::ended;
    all.is = std::max(all.is, one);
    if (one == fence::service::foreign) all.foreign = address;
    if (one == fence::service::continues || one == fence::service::refuses) all.answering.push_back(*e);
  }
  const auto is_stopping = [this](const std::string& address) {
    const auto e = endpoint_in(address);
    return e && may_be_etcd(*e);
  };
  if (all.is == fence::service::ended && std::ranges::any_of(target_.notes().peers(), is_stopping))
    all.is = fence::service::unknown;
  return all;
}

fence::service etcd_members::ask(const coro::endpoint& at) {
  std::unique_ptr<connection>& c = connections_[coro::to_string(at)];
  if (!c) {
    mirror::side one = source_.settings();
    one.endpoints = {at};
    one.timeout = answer_timeout;
    one.gives_up = true;
    c = std::make_unique<connection>(std::move(one));
  }
  mirror::pb::StatusRequest request;
  request.mutable_quorumd_history();
  mirror::pb::StatusResponse status;
  const mirror::grpc_status s = c->member.attempt("Maintenance/Status", request, status);
  if (s.code == mirror::grpc_code::ok) {
    if (status.has_quorumd_history()) return fence::service::ended;
    if (mirror::identity_in(status) != target_.source()) return fence::service::foreign;
    const bool has_written = mirror::revision_of(status.header().revision()) > target_.current();
    return has_written ? fence::service::unfenced : fence::service::continues;
  }
  c.reset();
  if (!may_be_etcd(at)) return fence::service::ended;
  return mirror::refuses_user(s) ? fence::service::refuses : fence::service::unknown;
}

bool etcd_members::may_be_etcd(const coro::endpoint& at) {
  const mirror::side& s = source_.settings();
  return holds_connection(at) && !s.thread.result_of(s.loop, answers_as_quorumd(&s.loop, &plain_, at));
}

bool etcd_members::holds_connection(const coro::endpoint& at) {
  const mirror::side& s = source_.settings();
  return s.thread.result_of(s.loop, stays_open(&s.loop, &plain_, at));
}

} // namespace quorumd::standby
