#include "daemon/server/join.hpp"

#include "consensus/storage/data_directory.hpp"
#include "coro/certificate.hpp"
#include "coro/loop.hpp"
#include "daemon/client/client.hpp"
#include "wire/greeting.hpp"
#include "wire/host_names.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr std::chrono::seconds between_questions{1};
constexpr std::chrono::seconds question_timeout{5};

/// The member's answer, or why there is none.
struct told {
  std::optional<client::members_reply> reply;
  std::string why;
};

/// No transport runs yet that would end a silent greeting.
coro::task<void> end_when_late(coro::loop* l, wire::greeting* g) {
  co_await l->timers().sleep_for(question_timeout);
  g->expire(l->now());
}

/// The new node knows no member's name yet, so the host is all that a certificate can prove.
bool may_be_at(const coro::stream& s, const std::string& host) {
  const coro::secured* const tls = coro::as_secured(s);
  if (tls == nullptr || !tls->encrypted()) return true;
  return tls->peer_certificate() != nullptr && wire::covers_host(*tls->peer_certificate(), host);
}

/// Asks a member at its peer address. Without an answer, `why` gets the reason.
coro::task<std::optional<coro::endpoint>> client_address_of(coro::loop* l, coro::network* n, coro::endpoint peer,
                                                            std::string* why) {
  auto dialing = n->connect(*l, peer, question_timeout);
  auto dialed = co_await std::move(dialing);
  *why = coro::to_string(peer) + ": ";
  if (!dialed) {
    *why += dialed.error().message();
    co_return std::nullopt;
  }
  if (!may_be_at(**dialed, peer.host)) {
    *why +=
        "its certificate is not for " + peer.host + ". Name a host of the member's certificate in cluster.join_peers";
    co_return std::nullopt;
  }
  wire::greeting::list alone;
  wire::greeting g(alone, l->now() + question_timeout, std::move(*dialed), 4096);
  coro::task_group limit(*l);
  limit.spawn(end_when_late(l, &g));
  wire::byte_buffer question;
  wire::encode_hello(question, {});
  co_await g.say(std::move(question)); // after an error, listen() fails too
  const wire::greeting::heard heard = co_await g.listen();
  limit.cancel();
  co_await limit.join();
  *why += "it did not tell its client address (" + (heard.error.empty() ? "an older quorumd" : heard.error) +
          "). quorumd cannot join members that run etcd";
  const auto* answer = std::get_if<wire::hello>(&heard.first);
  co_return answer != nullptr ? coro::parse_endpoint(answer->client_address) : std::nullopt;
}

coro::task<told> ask(coro::loop* l, const newcomer* who, const join_seams* s) {
  told t;
  client::client_options o;
  if (!who->member.host.empty()) o.endpoints = {{.tcp = {who->member.host, who->member.port}, .socket_path = {}}};
  for (const std::string& peer : who->peers) {
    auto asking = client_address_of(l, &s->peer_network, *coro::parse_endpoint(peer), &t.why);
    const auto found = co_await std::move(asking);
    if (found) o.endpoints.push_back({.tcp = *found, .socket_path = {}});
  }
  if (o.endpoints.empty()) co_return t;
  const auto c = std::make_unique<client::client>(*l, s->network, s->entropy, o);
  client::client_body body = client::join_request{.name = who->name, .address = who->peer.text()};
  const coro::time_point deadline = l->now() + question_timeout;
  const client::call_result answer = co_await c->call(std::move(body), deadline);
  if (answer.has_error())
    t.why = answer.error().message();
  else if (const auto* m = std::get_if<client::members_reply>(&answer->reply.body))
    t.reply = *m;
  else
    t.why = c->endpoint() + ": the server sent an answer of the wrong kind";
  co_await c->stop();
  co_return t;
}

told ask_once(const newcomer& who, const join_seams& s) {
  coro::loop loop("join", s.clock);
  loop.start();
  told t = boost::asio::co_spawn(loop.get_executor(), ask(&loop, &who, &s), boost::asio::use_future).get();
  loop.stop();
  return t;
}

} // namespace

storage::result<void> find_cluster(const newcomer& who, node::node_options& options, join_seams s,
                                   const std::function<void()>& waiting) {
  wire::local_identity& self = options.self;
  const auto known = storage::read_identity(s.files, options.data_dir);
  if (known) {
    self.cluster = known->cluster;
    self.id = known->node;
    if (self.cluster_name.empty()) self.cluster_name = known->cluster_name;
    return {};
  }
  if (known.error().code != storage::error_code::not_found) return known.error();

  const std::string contact = who.peers.empty() ? who.member.text() : who.peers.front();
  spdlog::info("joining the cluster of {} as {}", contact, who.name);
  std::string said;
  for (;;) {
    waiting();
    told t = ask_once(who, s);
    if (t.reply) {
      const client::members_reply& m = *t.reply;
      if (!self.cluster_name.empty() && self.cluster_name != m.cluster_name)
        return storage::error(storage::error_code::foreign, contact,
                              "this is a member of cluster '" + m.cluster_name + "', but cluster.name is '" +
                                  self.cluster_name + "'. Correct one of them");
      self.cluster = m.cluster;
      self.cluster_name = m.cluster_name;
      for (const client::member_row& row : m.rows) { // a member that was added without a name has only an address
        const bool unnamed_here = row.name == row.address && row.address == who.peer.text();
        if (row.name == who.name || (unnamed_here && !self.id)) self.id = row.id;
      }
      options.joined = node::introduction_from(m);
      spdlog::info("cluster {} accepts {} as one of {} members", m.cluster_name, who.name, m.rows.size());
      return {};
    }
    if (std::exchange(said, t.why) != t.why) spdlog::warn("cannot join yet: {}. Trying once a second", t.why);
    std::this_thread::sleep_for(between_questions); // no loop runs yet, and another thread handles signals
  }
}

} // namespace quorumd::daemon
