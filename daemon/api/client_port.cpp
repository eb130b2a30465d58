#include "daemon/api/client_port.hpp"

#include "coro/certificate.hpp"
#include "coro/whole_io.hpp"
#include "daemon/api/etcd/calls/json_call.hpp"
#include "daemon/api/etcd/encoding/event_encoder.hpp"
#include "daemon/api/etcd/transport/http1_connection.hpp"
#include "daemon/api/etcd/transport/http2_connection.hpp"
#include "daemon/api/http/http_router.hpp"
#include "daemon/api/native/native_session.hpp"
#include "daemon/node/state/heap_pressure.hpp"
#include "wire/peer_message.hpp"
#include "wire/tls/invitation.hpp"
#include "wire/tls/named_server.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <cstdint>
#include <format>
#include <span>
#include <string>
#include <utility>

namespace quorumd::api {
namespace {

constexpr auto pause_after_failure = std::chrono::milliseconds(100);
/// The acceptor polls a full pool, because any loop may return a reservation, and a pool wakes nobody.
constexpr auto pause_while_full = std::chrono::milliseconds(1);
constexpr auto check_interval = std::chrono::milliseconds(100); // between two checks of each session

/// A connection beyond limits.clients_max must send its question within this time, because others need its slot.
constexpr auto health_says_within = std::chrono::seconds(1);

/// A TLS handshake may take no longer while slots for clients are scarce: those who never finish one must not keep
/// others out.
constexpr auto handshake_while_scarce = std::chrono::seconds(1);

/// A client whose keyspace refuses it keeps its slot for so long, to read the reason.
constexpr auto refusal_read_within = std::chrono::seconds(1);

/// Slots that only the admin socket may take, because guests on this machine can take the others.
constexpr std::size_t admins_more = 4;

using squeeze = node::heap_pressure::squeeze;

/// The number of slots, if that step of the squeeze lowers it.
std::size_t slots_from(squeeze step, const client_port::options& o) {
  const bool is_lowered = o.memory != nullptr && o.memory->connection_squeeze() >= step;
  return is_lowered ? std::min(o.clients_max, o.memory->assured_connections()) : o.clients_max;
}

std::size_t arrivals_max(const client_port::options& o) {
  return std::max<std::size_t>(std::min(o.handshakes_max, o.clients_max / 2), 4);
}

bool from_this_machine(const std::string& remote) {
  const auto at = coro::parse_endpoint(remote);
  if (!at) return false;
  boost::system::error_code no_address;
  const auto address = boost::asio::ip::make_address(at->host, no_address);
  if (no_address) return false;
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6()).is_loopback();
  return address.is_loopback();
}

keyspace_door::arrival arrival_of(const coro::stream& s) {
  const coro::secured* const secure = coro::as_secured(s);
  if (secure == nullptr || !secure->encrypted()) return {};
  keyspace_door::arrival a{.encrypted = true};
  if (const auto* const named = dynamic_cast<const tls::named_server*>(&s)) a.server_name = named->server_name();
  if (const coro::certificate* const c = secure->peer_certificate())
    a.certificate = c->user.empty() ? c->common_name : c->user;
  return a;
}

/// The caller of a connection's requests without a token: the user in its certificate, or nobody.
node::credentials_ref owner_of(const coro::stream& s, bool certificate_counts) {
  node::credentials own{.name = {}, .token_at = {}, .from = s.remote()};
  const coro::secured* const tls = coro::as_secured(s);
  const coro::certificate* const c = tls != nullptr && certificate_counts ? tls->peer_certificate() : nullptr;
  if (c != nullptr && !c->user.empty() && c->user.size() <= kv::auth_text_bytes_max) {
    own.how = kv::caller::kind::user;
    own.name = c->user;
  }
  return std::make_shared<const node::credentials>(std::move(own));
}

coro::task<void> join_on_its_loop(coro::task_group* sessions, coro::task_group* checking) {
  co_await sessions->join();
  checking->cancel();
  co_await checking->join();
}

} // namespace

client_port::client_port(coro::loop& home, std::vector<coro::loop*> loops, node::keyspace_host& n, options o,
                         observer& watcher)
    : home_(home)
    , node_(n)
    , options_(o)
    , observer_(watcher)
    , budget_({o.clients_max, o.inflight_max, o.queues_bytes_max, o.watches_bytes_max})
    , arrivals_(arrivals_max(o))
    , door_(n, *options_.routes, budget_)
    , events_(wire::groups_max + 1)
    , paths_(std::make_unique<etcd::known_paths>(o.session.etcd))
    , accepting_(home) {
  for (coro::loop* l : loops) survey_.add(*loops_.emplace_back(std::make_unique<loop_state>(*l)));
}

client_port::~client_port() = default;

void client_port::serve(std::unique_ptr<coro::acceptor> a, user_rights rights_of) {
  accept_at(std::move(a), {.rights_of = std::move(rights_of)});
}

void client_port::serve_keyspace(std::unique_ptr<coro::acceptor> a, std::string keyspace) {
  const std::uint16_t port = a->local().port;
  accept_at(std::move(a), {.keyspace = std::move(keyspace), .port = port});
}

void client_port::serve_metrics(std::unique_ptr<coro::acceptor> a) {
  accept_at(std::move(a), {.is_for_metrics = true});
}

void client_port::accept_at(std::unique_ptr<coro::acceptor> a, listener at) {
  if (!at.keyspace.empty() && at.keyspace != client::default_keyspace)
    at.arrivals = std::make_unique<pool>(arrivals_max(options_) / 4, &arrivals_, pool::sharing::fair);
  acceptors_.push_back(std::move(a));
  accepting_.spawn(run_accepting(acceptors_.back(), &listeners_.emplace_back(std::move(at))));
}

coro::task<void> client_port::run_accepting(std::shared_ptr<coro::acceptor> a, const listener* at) {
  for (;;) {
    // Refused connections stay open until their loop closes them. Without this pause, a client that connects again and
    // again could use up all file descriptors.
    while (closing_.is_full()) co_await home_.timers().sleep_for(pause_while_full);
    loop_state& p = *loops_[next_loop_++ % loops_.size()];
    auto accepted = co_await a->accept(p.loop);
    if (accepted) {
      const bool waits = !at->is_for_metrics && coro::as_secured(**accepted) != nullptr;
      // Further clients wait in the kernel's queue meanwhile, where they take no memory or time of this process.
      while (waits && handshakes_.is_full()) co_await home_.timers().sleep_for(pause_while_full);
      reservation arrival = at->arrivals ? at->arrivals->reserve() : reservation();
      while (at->arrivals && !arrival.try_grow()) co_await home_.timers().sleep_for(pause_while_full);
      if (at->is_for_metrics)
        admit_to_metrics(p, std::move(*accepted), *at);
      else
        admit(p, std::move(*accepted), *at, std::move(arrival));
      continue;
    }
    observer_.accept_failed(coro::to_string(a->local()), accepted.error().message());
    co_await home_.timers().sleep_for(pause_after_failure);
  }
}

void client_port::admit(loop_state& p, std::unique_ptr<coro::stream> s, const listener& at, reservation arrival) {
  home_.assert_here();
  const user_rights& rights_of = at.rights_of;
  std::optional<std::pair<wire::request_errc, std::string>> refusal;
  session_options o = options_.session;
  if (rights_of) {
    const auto c = s->peer_credentials();
    if (c) o.admin = rights_of(*c);
    if (o.admin) {
      o.own = std::make_shared<const node::credentials>(
          node::credentials{kv::caller::kind::member, std::format("uid {}", c->uid), {}, "admin socket"});
    } else {
      const std::string why =
          c ? std::format("user {} is neither root, the daemon's user, nor named in admin.users or admin.groups",
                          c->uid)
            : "the user of the connection is unknown, because its credentials cannot be read";
      observer_.denied(why);
      refusal.emplace(wire::request_errc::denied, why);
    }
  }
  reservation slot;
  if (!refusal) {
    if (options_.memory != nullptr) options_.memory->measure(home_.now());
    const std::size_t for_local = rights_of || from_this_machine(s->remote()) ? options_.local_clients_more : 0;
    const std::size_t slots = rights_of ? options_.clients_max + admins_more : slots_from(squeeze::newcomers, options_);
    o.only_health = connections_.used() >= slots + for_local;
    slot = (o.only_health ? health_connections_ : connections_).try_reserve();
    if (o.only_health)
      o.handshake_timeout = std::min<std::chrono::milliseconds>(o.handshake_timeout, health_says_within);
    if (!slot) {
      observer_.too_many(s->remote());
      refusal.emplace(wire::request_errc::overloaded, too_many_clients);
    }
  }
  if (refusal) {
    slot = closing_.reserve(1);
    arrival.release();
  }
  p.loop.post([this, &p, &at, stream = std::move(s), refusal = std::move(refusal), slot = std::move(slot),
               arrival = std::move(arrival), o]() mutable {
    if (p.closing) return;
    if (refusal)
      p.sessions.spawn(turn_away(std::move(stream), refusal->first, refusal->second, std::move(slot)));
    else
      p.sessions.spawn(serve_counted(&p, std::move(stream), o, &at, std::move(slot), std::move(arrival)));
  });
}

bool client_port::slots_are_scarce() const {
  return connections_.used() * 8 > slots_from(squeeze::guests, options_) * 7 || handshakes_.is_full();
}

/// Closes the newest connections, half of them at a time, because the memory may suffice before all have left.
void client_port::shed_connections(loop_state& p) {
  const std::size_t all = connections_.used();
  const std::size_t kept = slots_from(squeeze::all, options_) + options_.local_clients_more + admins_more;
  std::size_t due = all <= kept ? 0 : (all - kept) / 2 / loops_.size() + 1;
  for (auto newest = p.open.rbegin(); due != 0 && newest != p.open.rend(); ++newest) {
    connection& c = *newest->second;
    if (c.profile().is_admin) continue;
    c.dismiss("the keys need its memory. Raise the memory limit, or spread the clients over more members");
    --due;
  }
}

coro::task<void> client_port::turn_away(std::unique_ptr<coro::stream> s, wire::request_errc why, std::string text,
                                        [[maybe_unused]] reservation slot) {
  auto telling = native_session::turn_away(std::move(s), why, std::move(text));
  co_await std::move(telling);
}

/// Monitoring has slots of its own, so that it works while the client port is full.
void client_port::admit_to_metrics(loop_state& p, std::unique_ptr<coro::stream> s, const listener& at) {
  reservation slot = metrics_connections_.try_reserve();
  if (!slot) {
    observer_.too_many(s->remote());

    p.loop.post([stream = std::move(s), leaving = closing_.reserve(1)]() mutable { stream.reset(); });
    return;
  }
  session_options o = options_.session;
  o.only_metrics = true;
  o.profiles = true;
  p.loop.post([this, &p, &at, stream = std::move(s), slot = std::move(slot), o]() mutable {
    if (!p.closing) p.sessions.spawn(serve_counted(&p, std::move(stream), o, &at, std::move(slot), {}));
  });
}

/// Runs only while there are connections, so that an idle node sleeps. It may start before the first connection is in
/// the list of its loop.
coro::task<void> client_port::run_checks(loop_state* p) {
  do {
    co_await p->loop.timers().sleep_for(check_interval);
    check_all(*p);
  } while (!p->open.empty() || !p->arriving.empty());
  p->is_checked = false;
}

void client_port::schedule_checks(loop_state& p) {
  if (!std::exchange(p.is_checked, true)) p.checking.spawn(run_checks(&p));
}

void client_port::check_all(loop_state& p) {
  const coro::time_point now = p.loop.now();
  const bool scarce = !p.arriving.empty() && slots_are_scarce();
  for (newcomer* n : p.arriving) {
    const bool crowded = (scarce && coro::as_secured(n->stream)) || (n->share != nullptr && n->share->is_full());
    const bool in_the_way = crowded && now - n->since >= handshake_while_scarce;
    if ((now < n->until && !in_the_way) || std::exchange(n->dismissed, true)) continue;
    if (!n->refused)
      observer_.bad_client(n->stream.remote(),
                           now < n->until
                               ? "its handshake and first request took over a second while places were scarce"
                               : "it sent no complete request within limits.handshake_timeout");
    n->stream.close();
  }
  const bool is_crowded = slots_are_scarce();
  for (const auto& [id, c] : p.open) c->check_deadlines(now, is_crowded);
  shed_connections(p);
}

coro::task<void> client_port::serve_counted(loop_state* p, std::unique_ptr<coro::stream> s, session_options o,
                                            const listener* at, reservation slot, reservation arrival) {
  const reservation held = std::move(slot); // a parameter would live until the task is joined
  schedule_checks(*p);
  auto welcomed = welcome(p, std::move(s), o, at);
  const std::unique_ptr<connection> c = co_await std::move(welcomed);
  arrival.release();
  if (!c) co_return;
  const auto among = p->open.emplace(c->profile().row().id, c.get()).first;
  auto served = c->serve();
  co_await std::move(served);
  p->open.erase(among);
}

coro::task<void> client_port::hand_out_invitation(loop_state* p, coro::stream* s) {
  std::string proof(tls::invitation_proof_bytes, '\0');
  auto reading = coro::transfer_all(s, std::as_writable_bytes(std::span(proof)));
  const coro::transferred read = co_await std::move(reading);
  if (read.error) co_return;
  const auto found = invited_.take(tls::invitation_id(proof), p->loop.now());
  node_.audit({.action = "take an invitation",
               .object = found ? found->name : "",
               .from = s->remote(),
               .missing = found ? "" : "a valid token"});
  const std::string answer = std::string(tls::invitation_greeting) + (found ? found->sealed : "");
  auto writing = coro::transfer_all(s, std::as_bytes(std::span(answer)));
  co_await std::move(writing);
  s->close();
}

/// Nothing: the connection ended, or was refused.
coro::task<std::unique_ptr<connection>> client_port::welcome(loop_state* p, std::unique_ptr<coro::stream> s,
                                                             session_options o, const listener* at) {
  const coro::time_point now = p->loop.now();
  newcomer here{.stream = *s, .since = now, .until = now + o.handshake_timeout, .share = at->arrivals.get()};
  const auto among = p->arriving.insert(p->arriving.end(), &here);
  const reservation handshake = handshakes_.reserve(coro::as_secured(*s) != nullptr ? 1 : 0);
  auto reading = read_opening(s.get());
  const opening begun = co_await std::move(reading);
  const boost::system::error_code silent = begun.error;
  const bool invited = !silent && begun.protocol == spoken::invitation;
  if (invited && !o.only_metrics && at->keyspace.empty() && !begun.keyspace) co_await hand_out_invitation(p, s.get());
  p->arriving.erase(among);
  if (here.dismissed || p->closing) co_return nullptr;
  if (silent && silent != boost::asio::error::eof && coro::as_secured(*s))
    observer_.bad_client(s->remote(), silent.message());
  if (silent) co_return nullptr;
  if (o.only_metrics && (begun.protocol != spoken::http_1 || begun.keyspace)) {
    observer_.bad_client(s->remote(), "only HTTP/1.1 is spoken at listen.metrics");
    co_return nullptr;
  }
  if (invited) co_return nullptr;
  const coro::secured* const secured = coro::as_secured(*s);
  if (secured != nullptr && secured->lacks_certificate()) {
    observer_.bad_client(s->remote(), "it has no certificate, and one is required");
    co_return nullptr;
  }
  if (o.only_metrics) co_return open_session(*p, std::move(s), std::move(o), begun, {});
  keyspace_door::arrival a = arrival_of(*s);
  a.listener = at->keyspace;
  a.port = at->port;
  a.greeting = begun.keyspace;
  a.is_admin = o.admin.has_value();
  auto entering = door_.enter(&p->loop, std::move(a));
  const keyspace_door::decision decided = co_await std::move(entering);
  if (p->closing) co_return nullptr;
  schedule_checks(*p); // the connection was in no list meanwhile
  if (const auto* e = std::get_if<keyspace_door::entry>(&decided))
    co_return open_session(*p, std::move(s), std::move(o), begun, *e);
  auto refusing = refuse(p, s.get(), begun, std::get<keyspace_door::refusal>(decided));
  co_await std::move(refusing);
  co_return nullptr;
}

coro::task<void> client_port::refuse(loop_state* p, coro::stream* s, opening begun, keyspace_door::refusal why) {
  observer_.bad_client(s->remote(), why.text);
  const coro::time_point now = p->loop.now();
  newcomer here{.stream = *s, .since = now, .until = now + refusal_read_within, .refused = true};
  const auto among = p->arriving.insert(p->arriving.end(), &here);
  auto telling = refuse_opening(s, std::move(begun), why.code, std::move(why.text));
  co_await std::move(telling);
  p->arriving.erase(among);
}

std::unique_ptr<connection> client_port::open_session(loop_state& p, std::unique_ptr<coro::stream> s, session_options o,
                                                      const opening& begun, const keyspace_door::entry& e) {
  node::keyspace_host* const tenant = e.pass ? e.pass->tenant() : nullptr;
  shared_budget* const of_tenant = e.pass ? e.pass->budget() : nullptr;
  const client::client_row known{
      .id = ++last_id_,
      .address = o.admin ? "socket" : s->remote(),
      .keyspace = std::string(tenant != nullptr ? tenant->keyspace_name() : client::default_keyspace)};
  const session_resources parts{
      .loop = p.loop,
      .node = tenant != nullptr ? *tenant : node_,
      .shared = of_tenant != nullptr ? *of_tenant : budget_,
      .measured = p.measured,
      .neighbours = p,
      .watcher = observer_,
      .profile = std::make_shared<client_profile>(known, tenant != nullptr ? tenant->keyspace_id() : kv::keyspace_id(),
                                                  o.admin.has_value()),
      .pass = e.pass};
  const coro::secured* const secured = coro::as_secured(*s);
  if (secured != nullptr && secured->encrypted()) o.https_clients = true;
  if (!o.own) o.own = owner_of(*s, !e.is_foreign);
  parts.profile->set_user(o.own->name);
  o.route = e.route;
  o.hosts = e.hosts;
  const bool sees_node = tenant == nullptr || o.admin; // metrics and profiles tell about all keyspaces
  const http_router::helpers helpers{.paths = *paths_,
                                     .reports = sees_node ? reporter_ : nullptr,
                                     .profiles = sees_node && (o.admin || o.profiles) ? profiler_ : nullptr};
  etcd::event_encoder& events = events_[parts.node.group_number().value()];
  switch (begun.protocol) {
  case spoken::invitation:
    break;
  case spoken::native:
    return std::make_unique<native_session>(parts, std::move(s), o, observer_,
                                            native_session::helpers{.reports = helpers.reports,
                                                                    .profiles = o.admin ? profiler_ : nullptr,
                                                                    .invited = invited_,
                                                                    .survey = survey_},
                                            begun.first);
  case spoken::http_2:
    return std::make_unique<etcd::http2_connection>(parts, std::move(s), o, observer_, helpers, events, begun.first);
  case spoken::http_1:
    return std::make_unique<etcd::http1_connection>(parts, std::move(s), o, observer_, helpers, events, begun.first);
  }
  return nullptr;
}

void client_port::add_to(session_metrics& sum) const {
  for (const auto& p : loops_)
    if (p->loop.here()) sum.merge(p->measured);
}

coro::task<void> client_port::stop_reading() {
  accepting_.cancel();
  for (auto& a : acceptors_) a->close();
  co_await accepting_.join();
  co_await tell_connections(&connection::stop_reading);
  co_await survey_.close(&home_);
}

coro::task<void> client_port::stop(coro::duration at_most) {
  const coro::time_point until = home_.now() + at_most;
  while (connections() != 0 && home_.now() < until) co_await home_.timers().sleep_for(std::chrono::milliseconds(5));
  co_await tell_connections(&connection::break_off);
  for (auto& p : loops_) {
    auto join = join_on_its_loop(&p->sessions, &p->checking);
    co_await boost::asio::co_spawn(p->loop.get_executor(), std::move(join), coro::use_task);
  }
}

coro::task<void> client_port::tell_connections(void (connection::*what)()) {
  for (auto& p : loops_) {
    auto tell = [](loop_state* here, void (connection::*message)()) -> coro::task<void> {
      here->closing = true;
      for (newcomer* n : here->arriving) n->stream.close();
      for (const auto& [id, c] : here->open) (c->*message)();
      co_return;
    }(p.get(), what);
    co_await boost::asio::co_spawn(p->loop.get_executor(), std::move(tell), coro::use_task);
  }
}

} // namespace quorumd::api
