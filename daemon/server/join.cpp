#include "daemon/server/join.hpp"

#include "config/values.hpp"
#include "consensus/storage/data_directory.hpp"
#include "coro/certificate.hpp"
#include "coro/loop.hpp"
#include "coro/whole_io.hpp"
#include "daemon/client/client.hpp"
#include "daemon/node/common/members/beginning.hpp"
#include "daemon/server/early_server.hpp"
#include "daemon/server/options.hpp"
#include "daemon/telemetry/logging.hpp"
#include "wire/greeting.hpp"
#include "wire/host_names.hpp"
#include "wire/member_endpoints.hpp"
#include "wire/split.hpp"
#include "wire/tls/error.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <format>
#include <iterator>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr std::chrono::seconds between_questions{1};
constexpr std::chrono::seconds question_timeout{5};

/// A node with a new data directory.
struct newcomer {
  std::string name;
  std::vector<std::string> addresses; ///< its own, for the other members; the main one first
  config::address member;             ///< the client address of a member; no host: it asks `peers`
  std::vector<coro::endpoint> peers;
  std::vector<std::string> peer_names{};         ///< only a first member knows them
  const wire::local_identity* founder = nullptr; ///< the identity of a first member
  std::string adds_itself_to{};                  ///< a cluster's name; empty: it waits for an operator
};

newcomer newcomer_of(const config::settings& s) {
  newcomer who{.name = s.node.name, .addresses = {s.advertise.peer.text()}, .member = s.cluster.join, .peers = {}};
  for (const std::string& more : s.advertise.more_peers) who.addresses.push_back(coro::to_string(endpoint_of(more)));
  for (const std::string& peer : s.cluster.join_peers) who.peers.push_back(endpoint_of(peer));
  return who;
}

void add_listed_peers(newcomer& who, const wire::local_identity& self) {
  for (const wire::member& m : self.members) {
    if (m.id == self.id) continue;
    std::ranges::copy(wire::endpoints_of(m.address, m.urls), std::back_inserter(who.peers));
    who.peer_names.push_back(m.name);
  }
}

/// The leader's answer, or why there is none.
struct told {
  cluster_id cluster;
  std::string cluster_name;
  node_id id; ///< the newcomer's; 0: it may not join yet
  node::introduction members;
  std::string why;
};

/// No transport runs yet that would end a silent greeting.
coro::task<void> end_when_late(coro::loop* l, wire::greeting* g, coro::duration timeout) {
  co_await l->timers().sleep_for(timeout);
  g->expire(l->now());
}

/// A node that joins knows no member's name yet, so the host is all that a certificate can prove to it.
bool may_be_member(const coro::stream& s, const newcomer& who, const std::string& host) {
  const coro::secured* const tls = coro::as_secured(s);
  if (tls == nullptr || !tls->must_name_member()) return true;
  const coro::certificate* const c = tls->peer_certificate();
  return c != nullptr &&
         (wire::covers_host(*c, host) || std::ranges::find_first_of(c->names, who.peer_names) != c->names.end());
}

/// Asks a member at its peer address. Without an answer, `why` gets the reason.
coro::task<std::optional<wire::hello>> greet_as_newcomer(coro::loop* l, coro::network* n, const newcomer* who,
                                                         coro::endpoint peer, std::string* why,
                                                         coro::duration timeout = question_timeout) {
  auto dialing = n->connect(*l, peer, timeout);
  auto dialed = co_await std::move(dialing);
  *why = coro::to_string(peer) + ": ";
  if (!dialed) {
    *why += dialed.error().message();
    co_return std::nullopt;
  }
  if (!may_be_member(**dialed, *who, peer.certified_host())) {
    *why += std::format("its certificate is not for {}. Name a host of the member's certificate in cluster.join_peers",
                        peer.certified_host());
    co_return std::nullopt;
  }
  wire::greeting::list alone;
  wire::greeting g(alone, l->now() + timeout, std::move(*dialed), 4096);
  coro::task_group limit(*l);
  limit.spawn(end_when_late(l, &g, timeout));
  wire::hello own;
  own.name = who->name;
  own.cluster_name = who->adds_itself_to;
  for (const std::string& address : who->addresses) own.members.push_back({{}, {}, address});
  wire::byte_buffer question;
  wire::encode_hello(question, own);
  co_await g.say(std::move(question)); // after an error, listen() fails too
  wire::greeting::heard heard = co_await g.listen();
  limit.cancel();
  co_await limit.join();
  if (auto* answer = std::get_if<wire::hello>(&heard.first)) co_return std::move(*answer);
  *why += std::format(
      "{}. Check that this is a peer address with the same use of TLS. quorumd cannot join members that run etcd",
      heard.error.empty() ? "it did not answer with a hello" : heard.error);
  co_return std::nullopt;
}

coro::task<told> ask_at_client_port(coro::loop* l, const newcomer* who, const join_seams* s) {
  told t;
  client::client_options o;
  o.endpoints = {{.tcp = {who->member.host, who->member.port}, .socket_path = {}}};
  const auto c = std::make_unique<client::client>(*l, s->network, s->entropy, o);
  client::client_body body = client::join_request{.name = who->name, .address = who->addresses.front()};
  const coro::time_point deadline = l->now() + question_timeout;
  const client::call_result answer = co_await c->call(std::move(body), deadline);
  if (answer.has_error()) {
    t.why = answer.error().message();
  } else if (const auto* m = std::get_if<client::members_reply>(&answer->reply.body)) {
    t = {m->cluster,
         m->cluster_name,
         {},
         node::introduction_from(*m),
         std::format("the cluster does not list {}", who->name)};
    t.id = t.members.members.find_newcomer(who->name, who->addresses.front());
  } else {
    t.why = std::format("{}: the server sent an answer of the wrong kind", c->endpoint());
  }
  co_await c->stop();
  co_return t;
}

told told_by_leader(const wire::hello& h) {
  const wire::admission& a = h.admission;
  auto members = node::decode_roster(a.roster);
  if (!members || !members->records.contains(a.id) || !h.cluster || !config::valid_name(h.cluster_name))
    return {.cluster = {},
            .cluster_name = {},
            .id = {},
            .members = {},
            .why = a.refusal.empty() ? "the leader's answer cannot be read" : a.refusal};
  return {h.cluster, h.cluster_name, a.id, {std::move(*members), a.term}, {}};
}

/// The leader may be a member that the newcomer does not know.
void learn_members(const wire::hello& h, const newcomer& who, coro::scheme scheme, std::vector<coro::endpoint>& peers) {
  for (const wire::member& m : h.members) {
    auto at = coro::parse_peer_address(m.address);
    const auto is_known = [&](const coro::endpoint& e) { return coro::to_string(e) == m.address; };
    if (!at || std::ranges::any_of(peers, is_known) || std::ranges::count(who.addresses, m.address) != 0) continue;
    at->scheme = scheme;
    if (peers.size() < who.peers.size() + config::members_max) peers.push_back(*at);
  }
}

/// Asks one member after the other until the leader answers. With `cluster.join`, a client port has the last word.
coro::task<told> ask(coro::loop* l, const newcomer* who, const join_seams* s) {
  told t;
  std::vector<coro::endpoint> peers = who->peers;
  for (std::size_t i = 0; i < peers.size(); ++i) {
    std::string why;
    auto asking = greet_as_newcomer(l, &s->peer_network, who, peers[i], &why);
    const auto answer = co_await std::move(asking);
    if (answer && answer->admission.from_leader) co_return told_by_leader(*answer);
    t.why += (i == 0 ? "" : "; ") + why + (answer ? "it does not lead" : "");
    if (answer) learn_members(*answer, *who, peers[i].scheme, peers);
  }
  if (!peers.empty()) t.why += ". If the cluster has lost its majority for good, see 'quorumd help recover'";
  if (who->member.host.empty()) co_return t;
  auto asking = ask_at_client_port(l, who, s);
  co_return co_await std::move(asking);
}

coro::task<void> ask_about_start(coro::loop* l, const newcomer* who, const join_seams* s, coro::endpoint peer,
                                 std::string* knows) {
  std::string why;
  auto asking = greet_as_newcomer(l, &s->peer_network, who, peer, &why, std::chrono::seconds(2));
  const auto answer = co_await std::move(asking);
  if (answer && wire::may_share_configuration(*who->founder, *answer) && answer->admission.id &&
      !answer->admission.refusal.empty())
    *knows = coro::to_string(peer);
}

/// The address of a peer that knows an earlier start of this member; empty if there is none.
coro::task<std::string> find_witness_of_start(coro::loop* l, const newcomer* who, const join_seams* s) {
  std::string knows;
  coro::task_group all(*l);
  for (const coro::endpoint& peer : who->peers) all.spawn(ask_about_start(l, who, s, peer, &knows));
  co_await all.join();
  co_return knows;
}

/// The answers of the other listed members to a new data directory.
struct roll_call {
  bool has_begun = false; ///< the cluster exists, and does not expect this directory
  std::string missing;    ///< why a member does not answer
};

coro::task<void> call_member(coro::loop* l, const newcomer* who, const join_seams* s, coro::endpoint peer,
                             roll_call* into) {
  std::string why;
  auto asking = greet_as_newcomer(l, &s->peer_network, who, peer, &why);
  const auto answer = co_await std::move(asking);
  if (!answer || answer->cluster_name != who->founder->cluster_name)
    into->missing = std::max(into->missing, answer ? why + "it has another cluster.name" : why);
  else if (!answer->cluster)
    into->missing = std::max(into->missing, why + "it waits until no unlisted member dials it");
  else if (answer->client_address.empty() && answer->cluster != who->founder->cluster)
    into->missing = std::max(into->missing, why + "it has no data either, and other cluster.members");
  else if (answer->cluster != who->founder->cluster || answer->members_index || answer->admission.id)
    into->has_begun = true;
}

coro::task<roll_call> call_roll(coro::loop* l, const newcomer* who, const join_seams* s) {
  roll_call answers;
  coro::task_group all(*l);
  for (const coro::endpoint& peer : who->peers) all.spawn(call_member(l, who, s, peer, &answers));
  co_await all.join();
  co_return answers;
}

/// A list of members may be outdated, and the members that it lacks then dial once a second. So a node agrees to begin
/// a cluster only after some roll calls without such a dial. It counts no time, because a paused node hears nothing.
class quiet_rounds {
 public:
  /// From the port's thread.
  void interrupt(const coro::stream& by) {
    if (left_.exchange(after_dial) <= at_start)
      telemetry::warn("unlisted_node", "an unlisted node at {address} dials this one", by.remote());
  }
  void count() { --left_; }
  [[nodiscard]] bool is_over() const { return left_ <= 0; }
  [[nodiscard]] bool is_prolonged() const { return left_ > at_start; }

 private:
  static constexpr int at_start = 3;
  static constexpr int after_dial = 15;
  std::atomic<int> left_{at_start};
};

/// Tells another new data directory which cluster this node would begin, if any. Only a member would add a client
/// address. A member that dials gets no answer.
coro::task<void> answer_roll_call(coro::stream* s, const wire::local_identity* self, quiet_rounds* quiet) {
  constexpr std::size_t hello_bytes_max = std::size_t{16} * 1024;
  wire::frame_reader reader(hello_bytes_max, hello_bytes_max);
  auto frame = reader.next();
  for (; frame && !*frame; frame = reader.next()) {
    const auto n = s->read_some(reader.prepare());
    if (!n && tls::is_unlisted(n.error())) quiet->interrupt(*s);
    if (n)
      reader.commit(*n);
    else if (coro::would_block(n.error()))
      co_await s->readable();
    else
      co_return;
  }
  if (!frame) co_return;
  const auto said = wire::decode_greeting(**frame);
  const auto* const h = said ? std::get_if<wire::hello>(&*said) : nullptr;
  if (h != nullptr && h->id && h->cluster_name == self->cluster_name &&
      std::ranges::count(self->members, h->name, &wire::member::name) == 0)
    quiet->interrupt(*s);
  if (h == nullptr || !h->asks_for_admission()) co_return;
  wire::byte_buffer words;
  wire::encode_hello(words,
                     {.cluster = quiet->is_over() ? self->cluster : cluster_id(), .cluster_name = self->cluster_name});
  auto writing = coro::transfer_all(s, words.bytes());
  co_await std::move(writing);
}

template <class T>
T ask_once(coro::task<T> (*question)(coro::loop*, const newcomer*, const join_seams*), const newcomer& who,
           const join_seams& s) {
  coro::loop loop("join", s.clock);
  loop.start();
  T answer = boost::asio::co_spawn(loop.get_executor(), question(&loop, &who, &s), boost::asio::use_future).get();
  loop.stop();
  return answer;
}

bool may_found(const config::settings& settings, const wire::local_identity& self, const join_seams& s,
               const join_progress& waiting) {
  newcomer who = newcomer_of(settings);
  who.founder = &self;
  add_listed_peers(who, self);
  quiet_rounds quiet;
  early_server port(s.clock, [&](coro::stream* from) { return answer_roll_call(from, &self, &quiet); });
  bool listens = false;
  // Nothing announces another member, so this polls. It blocks only the thread of the recovery.
  for (std::string said;; std::this_thread::sleep_for(between_questions)) {
    if (listens) quiet.count();
    roll_call answers = ask_once(call_roll, who, s);
    if (quiet.is_prolonged())
      answers.missing = "a node that cluster.members or tls.member_names lacks dials this one. Is it one of the "
                        "members? List them all. Otherwise stop it";
    if (answers.has_begun || (answers.missing.empty() && quiet.is_over())) return !answers.has_begun;
    if (!listens) {
      auto a = s.peer_network.listen(port.loop(), endpoint_of(settings.listen.peer));
      listens = a.has_value();
      std::vector<std::unique_ptr<coro::acceptor>> one;
      if (a)
        one.push_back(std::move(*a));
      else
        answers.missing =
            std::format("this node cannot listen on {}: {}", settings.listen.peer.text(), a.error().message());
      port.start(std::move(one));
    }
    waiting(answers.missing.empty() ? "it listens for unlisted members first" : answers.missing,
            !answers.missing.empty());
    if (std::exchange(said, answers.missing) != answers.missing && !said.empty())
      telemetry::warn("founding_delayed",
                      "this node has no data, and begins a cluster only when all members answer: {reason}", said);
  }
}

} // namespace

storage::result<void> check_first_start(const config::settings& settings, const wire::local_identity& self,
                                        join_seams s) {
  newcomer who = newcomer_of(settings);
  who.founder = &self;
  add_listed_peers(who, self);
  const std::string data_dir = settings.node.data_dir.string();
  const auto known = storage::read_identity(s.files, data_dir);
  if (who.peers.empty() || known || known.error().code != storage::error_code::not_found) return {};
  const std::string peer = ask_once(find_witness_of_start, who, s);
  if (peer.empty()) return {};
  return node::already_bootstrapped(data_dir, who.name, peer);
}

storage::result<void> find_cluster(const config::settings& settings, node::node_options& options, join_seams s,
                                   const join_progress& waiting) {
  newcomer who = newcomer_of(settings);
  wire::local_identity& self = options.self;
  add_listed_peers(who, self);
  const config::member* const own = settings.own_member();
  // The leader would add a witness as a member with data.
  if (settings.cluster.auto_join && (own == nullptr || !own->witness)) who.adds_itself_to = self.cluster_name;
  if (own == nullptr) self.members.clear();
  const auto known = storage::read_identity(s.files, options.data_dir);
  if (known) {
    self.cluster = known->cluster;
    self.id = known->node;
    if (self.cluster_name.empty()) self.cluster_name = known->cluster_name;
    return {};
  }
  if (known.error().code != storage::error_code::not_found) return known.error();

  const std::string contact = who.peers.empty() ? who.member.text() : coro::to_string(who.peers.front());
  telemetry::info("joining", "joining the cluster of {address} as {member}", contact, who.name);
  std::string said;
  for (;;) {
    told t = ask_once(ask, who, s);
    if (t.id) {
      if (!self.cluster_name.empty() && self.cluster_name != t.cluster_name)
        return storage::error(
            storage::error_code::foreign, contact,
            std::format("this is a member of cluster '{}', but cluster.name is '{}'. Correct one of them",
                        t.cluster_name, self.cluster_name));
      self.cluster = t.cluster;
      self.cluster_name = t.cluster_name;
      self.id = t.id;
      self.members.clear();
      telemetry::info("joined", "cluster {cluster} accepts {member} as one of {members} members", t.cluster_name,
                      who.name, t.members.members.records.size());
      options.joined = std::move(t.members);
      return {};
    }
    waiting(t.why, false);
    if (std::exchange(said, t.why) != t.why)
      telemetry::warn("join_delayed", "cannot join yet: {reason}. Trying once a second", t.why);
    std::this_thread::sleep_for(between_questions); // no loop runs yet, and another thread handles signals
  }
}

storage::result<void> found_or_join(const config::settings& settings, node::node_options& options, join_seams s,
                                    const join_progress& waiting) {
  const auto known = storage::read_identity(s.files, options.data_dir);
  const bool is_new = !known && known.error().code == storage::error_code::not_found;
  // A list of one may be outdated, and then nobody could tell this node that its cluster exists.
  if (is_new &&
      std::ranges::all_of(options.self.members, [&](const wire::member& m) { return m.id == options.self.id; }))
    return storage::error(storage::error_code::foreign, options.data_dir,
                          "it holds no data, and cluster.members lists no other member to ask. List them all. To begin "
                          "a new cluster of one member, start once without cluster.auto_join");
  const bool founds = is_new && settings.own_member() != nullptr && may_found(settings, options.self, s, waiting);
  options.ends_if_started_before = founds || !is_new;
  return founds ? storage::result<void>() : find_cluster(settings, options, s, waiting);
}

} // namespace quorumd::daemon
