#include "coro/certificate.hpp"
#include "wire/member_certificate.hpp"
#include "wire/member_endpoints.hpp"
#include "wire/split.hpp"
#include "wire/transport_impl.hpp"

#include <algorithm>
#include <format>
#include <utility>

/// Opens streams by accepting and dialing, and decides which one to keep if a pair has two.
namespace quorumd::wire {
namespace {

using stream_ptr = std::unique_ptr<coro::stream>;

/// Room for a greeting and the first bytes after it.
constexpr std::size_t greeting_read_bytes = std::size_t{16} * 1024;

/// A stream that lasted this long does not count as a failure.
constexpr auto lasting = std::chrono::seconds(1);

/// The longest time for which an unanswered greeting delays the member's own dial.
constexpr coro::duration answer_wait_max = std::chrono::seconds(1);

/// The most addresses of a node that joins.
constexpr std::size_t addresses_max = 128;

/// The answer may come after the coroutine that waited for it has ended.
struct awaited_admission {
  explicit awaited_admission(coro::loop& l)
      : came(l) {}
  coro::event came;
  admission answer;
};

/// Whether the complaint differs from the last one.
bool news(std::string& last, const std::string& complaint) {
  if (last == complaint) return false;
  last = complaint;
  return true;
}

goodbye duplicate_goodbye() {
  return {goodbye::cause::duplicate, "another stream between the two nodes is in use", {}};
}

bool must_name_member(const coro::stream& s) {
  const coro::secured* const tls = coro::as_secured(s);
  return tls != nullptr && tls->must_name_member();
}

/// After each failure, the member's next URL gets its turn.
std::optional<coro::endpoint> next_endpoint(const transport_peer& p) {
  const std::vector<coro::endpoint> all = endpoints_of(p.address, p.urls);
  return all.empty() ? std::nullopt : std::optional(all[p.failures % all.size()]);
}

bool lists(const std::vector<member>& members, node_id id) {
  return std::ranges::count(members, id, &member::id) != 0;
}

/// Checks the certificate against a member of `members`, which `self` may not have applied yet.
std::optional<std::string> check_listed(const coro::stream& s, const local_identity& self, std::vector<member> members,
                                        node_id id) {
  if (must_name_member(s) && !lists(members, id)) return "it is no longer a member of the cluster";
  local_identity told;
  told.members = std::move(members);
  told.proof_by_host = self.proof_by_host;
  told.by_charter = self.by_charter;
  return check_certificate(s, told, id, {});
}

/// The answer to a node that joins, if it may not add itself.
std::optional<admission> objection_to_adding(const coro::stream& s, const transport_options& o, const hello& other) {
  const auto refuse = [](std::string text) { return admission{.refusal = std::move(text)}; };
  if (!o.auto_join)
    return refuse(
        std::format("{} does not have cluster.auto_join. Set it there, or use 'quorumd member'", o.self.name));
  if (other.cluster_name != o.self.cluster_name)
    return refuse(std::format("this is cluster {}. Correct cluster.name", o.self.cluster_name));
  if (!must_name_member(s) || other.members.empty())
    return refuse("a node needs a member's certificate and an address to add itself");
  constexpr node_id any(1);
  return check_listed(s, o.self, {{any, other.name, other.members.front().address}}, any).transform(refuse);
}

/// Why the other end is not the member that was dialed. It needs no word of the other end.
std::optional<std::string> check_dialed(const coro::stream& s, const local_identity& self,
                                        const std::vector<member>& reachable, node_id id) {
  return check_listed(s, self, lists(self.members, id) ? self.members : reachable, id);
}

} // namespace

/// The certificate comes first: the other refusals tell of the cluster, and some of them stop a node. A split comes
/// next, because the changes of members in another history mean nothing here.
std::optional<goodbye> transport::impl::objection(const coro::stream& s, const hello& other, node_id dialed) {
  const local_identity& self = options_.self;
  constexpr goodbye::cause refused = goodbye::cause::refused;
  if (auto reason = check_certificate(s, self, dialed ? dialed : other.id, other.name))
    return goodbye{refused, std::move(*reason), {}};
  if (auto reason = find_split(self, other)) return goodbye{refused, std::move(*reason), {}, true};
  const auto known = std::ranges::find(self.members, other.id, &member::id);
  if (known != self.members.end() && knows_earlier_start(self, other)) handler_.on_started_before(known->address);
  std::optional<std::string> reason = check_hello(self, other, dialed);
  if (!reason) reason = check_stranger(s, other);
  if (!reason) reason = handler_.check_incarnation(other.id, other.incarnation, other.members_index);
  if (!reason) return std::nullopt;
  return goodbye{refused, std::move(*reason), dialed ? log_index() : removed_by(self, other)};
}

void transport::impl::note_refusal(node_id id, const goodbye& bye) {
  absent.note(id, {bye.split ? absence::cause::split : absence::cause::refused, bye.reason}, loop.now());
}

/// Any node with a certificate of the CA could claim a later change of members. So a known member must confirm it.
/// The stranger dials again meanwhile.
std::optional<std::string> transport::impl::check_stranger(const coro::stream& s, const hello& other) {
  if (!must_name_member(s) || lists(options_.self.members, other.id)) return std::nullopt;
  std::vector<member> told = reachable_;
  for (const auto& p : peers) told.insert(told.end(), p->vouches_for.begin(), p->vouches_for.end());
  if (lists(told, other.id)) return check_listed(s, options_.self, std::move(told), other.id);
  if (options_.self.trusts_unknown) return std::nullopt;
  for (const auto& p : peers)
    if (!p->address.empty() && !std::exchange(p->is_asked, true)) tasks_.spawn(run_question(p.get()));
  return std::format("no member that {} knows has confirmed yet that {} is a member", options_.self.name, other.name);
}

coro::task<void> transport::impl::run_question(transport_peer* p) {
  coro::task<void> asked = ask_for_members(p);
  co_await std::move(asked);
  coro::task<void> pause = loop.timers().sleep_for(options_.redial_max); // strangers must not cause a flood of dials
  co_await std::move(pause);
  p->is_asked = false;
}

coro::task<void> transport::impl::ask_for_members(transport_peer* p) {
  const auto at = next_endpoint(*p);
  if (!at) co_return;
  coro::task<boost::system::result<stream_ptr>> come = net_.connect(loop, *at, options_.connect_timeout);
  boost::system::result<stream_ptr> connected = co_await std::move(come);
  if (!connected || check_dialed(**connected, options_.self, reachable_, p->id)) co_return;
  greeting g(greetings_, loop.now() + options_.handshake_timeout, std::move(*connected), greeting_read_bytes);
  byte_buffer words;
  encode_hello(words, {});
  coro::task<std::string> said = g.say(std::move(words));
  co_await std::move(said); // after an error, listen() fails too
  coro::task<greeting::heard> answer = g.listen();
  greeting::heard heard = co_await std::move(answer);
  auto* const told = std::get_if<hello>(&heard.first);
  if (told != nullptr && told->cluster == options_.self.cluster && told->members_index >= options_.self.members_index)
    p->vouches_for = std::move(told->members);
}

// --- one stream a pair ---

/// A newer boot of the member replaces the stream at once. Between streams of the same boot, the one that the smaller
/// id dialed stays. If the same end dialed both, the newer one stays, because that end would not have dialed with a
/// working stream.
transport::impl::verdict transport::impl::judge(const transport_peer& p, boot_id boot, bool dialed_here) const {
  const peer_stream* holder = p.incumbent();
  if (holder == nullptr || holder->info().boot != boot) return verdict::take;
  if (holder->dialed_here() == dialed_here) return verdict::take;
  const bool dialed_by_smaller = dialed_here == (options_.self.id < p.id);
  return dialed_by_smaller ? verdict::take : verdict::duplicate;
}

/// Waits for the answer to a greeting whose stream would replace the member's, and lose its messages. A refusal would
/// count as a failure of the member's dial, although its direction may be the only one that works.
/// Returns whether that stream came. It then stays, whatever the greeting's boot: a member that still runs dials again.
coro::task<bool> transport::impl::await_own_dial(node_id id) {
  const transport_peer* const p = find(id);
  if (p == nullptr || id < options_.self.id || !p->answer_due) co_return false;
  const coro::time_point due = *p->answer_due;
  while (p->answer_due == due && loop.now() < due) { // polls, because an event has one waiter only
    coro::task<void> moment = loop.timers().sleep_for(std::chrono::milliseconds(5));
    co_await std::move(moment);
  }
  co_return p->incumbent() != nullptr && p->incumbent()->dialed_here();
}

bool transport::impl::adopt(transport_peer& p, greeting& g, const hello& other, bool dialed_here) {
  if (judge(p, other.boot, dialed_here) == verdict::duplicate) return false;
  peer_info info = make_peer_info(other);
  if (const peer_stream* holder = p.incumbent()) {
    const bool same = holder->info().boot == info.boot;
    const std::string why = same ? "another stream of the pair took its place" : "the member restarted";
    observer_.on_stream_replaced(p.id, holder->remote(), why);
    if (p.current && !p.current->ended()) p.current->end(same ? goodbye::cause::duplicate : goodbye::cause::error, why);
  }
  coro::stream& raw = g.stream();
  raw.limit_unsent(options_.unsent_bytes_max);
  stream_ptr s = g.take_stream();
  frame_reader reader = g.take_reader();
  reader.allow(peer_frame_max);
  reader.set_read_bytes(options_.read_bytes);
  p.next = std::make_unique<peer_stream>(loop, options_, std::move(s), std::move(reader), std::move(info), dialed_here,
                                         p, p.counters);
  p.dial_complaint.clear();
  p.accept_complaint.clear();
  if (dialed_here) absent.forget(p.id); // otherwise the dialer may still refuse
  p.changed.set();
  return true;
}

/// Runs the member's streams, one after another.
coro::task<void> transport::impl::run_streams(transport_peer* p) {
  for (;;) {
    while (!p->next) {
      coro::task<void> come = p->changed.wait();
      co_await std::move(come);
    }
    p->current = std::move(p->next);
    ++p->counters.streams;
    p->connected.store(true, std::memory_order_release);
    p->writable.store(true, std::memory_order_release);
    observer_.on_stream_began(p->id, p->current->remote());
    handler_.on_peer_up(p->id, p->current->info());
    p->current->start();
    while (!p->current->ended()) {
      coro::task<void> end = p->changed.wait();
      co_await std::move(end);
    }
    coro::task<void> joined = p->current->join();
    co_await std::move(joined);
    p->failures = loop.now() - p->current->since() >= lasting ? 0 : p->failures + 1;
    if (p->failures == 0) absent.forget(p->id);
    const std::string reason = p->current->reason();
    if (!p->current->replaced()) observer_.on_stream_ended(p->id, p->current->remote(), reason);
    p->current.reset();
    handler_.on_peer_down(p->id, reason);
    p->lost.set();
  }
}

// --- accepting ---

coro::task<void> transport::impl::run_listener(coro::acceptor* acceptor) {
  for (;;) {
    coro::task<boost::system::result<stream_ptr>> come = acceptor->accept(loop);
    boost::system::result<stream_ptr> accepted = co_await std::move(come);
    if (!accepted) {
      observer_.on_accept_failed(accepted.error().message());
      coro::task<void> pause = loop.timers().sleep_for(std::chrono::milliseconds(100));
      co_await std::move(pause);
    } else if (accepted_.size() >= 2 * options_.handshakes_max) {
      (*accepted)->close(); // those that gave way have not ended yet
    } else {
      // Strangers that never finish a greeting must not keep a member out.
      if (accepted_.size() >= options_.handshakes_max) greeting::make_room(accepted_, reachable_);
      tasks_.spawn(run_greeting(std::move(*accepted)));
    }
  }
}

coro::task<void> transport::impl::run_greeting(stream_ptr s) {
  greeting g(accepted_, loop.now() + options_.handshake_timeout, std::move(s), greeting_read_bytes);
  coro::task<greeting::heard> words = g.listen();
  greeting::heard heard = co_await std::move(words);
  if (auto* other = std::get_if<hello>(&heard.first)) {
    hello said = std::move(*other);
    coro::task<void> answered = said.asks_for_client_address() && !options_.self.by_charter
                                    ? answer_question(g, std::move(said))
                                    : answer(g, std::move(said));
    co_await std::move(answered);
  } else if (std::holds_alternative<std::monostate>(heard.first)) {
    observer_.on_handshake_refused(node_id(), g.remote(), heard.error);
  }
}

/// `g` belongs to the caller, which waits.
coro::task<void> transport::impl::answer_question(greeting& g, hello other) {
  hello told;
  if (other.asks_for_admission() && other.members.size() <= addresses_max) {
    const bool wants_adding = !other.cluster_name.empty();
    const auto barred = wants_adding ? objection_to_adding(g.stream(), options_, other) : std::nullopt;
    std::vector<std::string> addresses;
    for (member& m : other.members) addresses.push_back(std::move(m.address));
    const auto awaited = std::make_shared<awaited_admission>(loop);
    handler_.on_newcomer(std::move(other.name), std::move(addresses), wants_adding && !barred, [awaited](admission a) {
      awaited->answer = std::move(a);
      awaited->came.set();
    });
    coro::task<void> come = awaited->came.wait();
    co_await std::move(come);
    told.admission = std::move(awaited->answer);
    if (barred && !told.admission.refusal.empty()) told.admission.refusal = barred->refusal;
    told.cluster_name = options_.self.cluster_name;
    told.founding_name = options_.self.founding_name;
  }
  told.client_address = options_.self.client_address;
  told.cluster = options_.self.cluster;
  told.members = reachable_;
  told.members_index = options_.self.members_index;
  byte_buffer words;
  encode_hello(words, told);
  coro::task<std::string> said = g.say(std::move(words));
  co_await std::move(said);
}

/// `g` belongs to the caller, which waits.
coro::task<void> transport::impl::answer(greeting& g, hello other) {
  coro::task<bool> dialed = await_own_dial(other.id);
  const bool is_overtaken = co_await std::move(dialed);
  std::optional<goodbye> bye = objection(g.stream(), other, node_id());
  if (bye && bye->split) note_refusal(other.id, *bye); // this node may never dial the other side
  transport_peer* p = find(other.id);
  if (!bye && p == nullptr) { // the other node may know a newer change of members
    if (strangers() >= options_.strangers_max)
      bye = goodbye{goodbye::cause::refused, "too many nodes that are not members are connected", {}};
    else
      p = &find_or_add(other.id);
  }
  if (!bye && (is_overtaken || judge(*p, other.boot, false) == verdict::duplicate)) {
    bye = duplicate_goodbye();
    // The member would not have dialed if that stream worked for it, so probe it now.
    if (p->current && !p->current->ended()) p->current->probe();
  }
  if (bye) {
    coro::task<void> refused = refuse(g, other.id, std::move(*bye));
    co_await std::move(refused);
    co_return;
  }
  byte_buffer words;
  encode_hello(words, make_hello(options_.self, other.id));
  coro::task<std::string> said = g.say(std::move(words));
  const std::string error = co_await std::move(said);
  if (error.empty()) adopt(*p, g, other, false); // ends here if a better stream came meanwhile
}

/// `g` belongs to the caller, which waits.
coro::task<void> transport::impl::refuse(greeting& g, node_id id, goodbye bye) {
  byte_buffer words;
  encode_goodbye(words, bye.why, bye.reason, bye.removed_at, bye.split);
  if (bye.why == goodbye::cause::refused) {
    transport_peer* p = find(id);
    if (p == nullptr || news(p->accept_complaint, bye.reason))
      observer_.on_handshake_refused(id, g.remote(), bye.reason);
  }
  coro::task<std::string> said = g.say(std::move(words));
  co_await std::move(said);
}

// --- dialing ---

coro::duration transport::impl::backoff(unsigned failures) {
  if (failures == 0) return coro::duration::zero();
  const unsigned doublings = std::min(failures - 1, 16U);
  const coro::duration whole = std::min(options_.redial_max, options_.redial_min * (std::int64_t{1} << doublings));
  // Wait between half of the time and all of it, so that two nodes do not dial in step.
  const auto half = whole / 2;
  return half + coro::duration(
                    static_cast<coro::duration::rep>(random_.next() % (static_cast<std::uint64_t>(half.count()) + 1)));
}

coro::task<void> transport::impl::run_dialer(transport_peer* p) {
  for (;;) {
    while (held_ || p->has_stream() || p->address.empty()) {
      coro::task<void> lost = p->lost.wait();
      co_await std::move(lost);
    }
    const coro::duration pause = backoff(p->failures);
    if (pause > coro::duration::zero()) {
      coro::task<void> slept = loop.timers().sleep_for(pause);
      co_await std::move(slept);
    }
    if (p->has_stream() || p->address.empty()) continue;
    coro::task<bool> dialed = dial(p);
    const bool up = co_await std::move(dialed);
    if (!up) ++p->failures;
  }
}

coro::task<bool> transport::impl::dial(transport_peer* p) {
  const auto at = next_endpoint(*p);
  const std::string address = at ? coro::to_string(*at) : p->address;
  if (!at) {
    const std::string reason = "it does not have the form HOST:PORT";
    if (news(p->dial_complaint, reason)) observer_.on_dial_failed(p->id, address, reason);
    co_return false;
  }
  coro::task<boost::system::result<stream_ptr>> come = net_.connect(loop, *at, options_.connect_timeout);
  boost::system::result<stream_ptr> connected = co_await std::move(come);
  if (!connected) {
    const std::string reason = connected.error().message();
    const bool is_down = connected.error() == boost::asio::error::connection_refused; // its text sounds like a refusal
    absent.note(p->id, {absence::cause::silent, is_down ? std::string() : reason}, loop.now());
    if (news(p->dial_complaint, reason)) observer_.on_dial_failed(p->id, address, reason);
    co_return false;
  }
  coro::task<bool> greeted = greet(p, std::move(*connected), address);
  co_return co_await std::move(greeted);
}

/// Returns true if the member has a stream afterwards, this one or another.
coro::task<bool> transport::impl::greet(transport_peer* p, stream_ptr s, std::string address) {
  greeting g(greetings_, loop.now() + options_.handshake_timeout, std::move(s), greeting_read_bytes);
  // Only the member itself hears the greeting, and only its answer counts.
  if (std::optional<std::string> reason = check_dialed(g.stream(), options_.self, reachable_, p->id)) {
    absent.note(p->id, {absence::cause::refused, *reason}, loop.now());
    coro::task<void> refused = refuse(g, p->id, {goodbye::cause::refused, std::move(*reason), {}});
    co_await std::move(refused);
    co_return p->has_stream();
  }
  if (p->incumbent() != nullptr) { // the member's own dial was faster
    coro::task<void> refused = refuse(g, p->id, duplicate_goodbye());
    co_await std::move(refused);
    co_return true;
  }
  p->answer_due = loop.now() + std::min(options_.election_timeout / 2, answer_wait_max);
  byte_buffer words;
  encode_hello(words, make_hello(options_.self, p->id));
  coro::task<std::string> said = g.say(std::move(words));
  std::string error = co_await std::move(said);
  greeting::heard heard;
  if (error.empty()) {
    coro::task<greeting::heard> answer = g.listen();
    heard = co_await std::move(answer);
    error = heard.error;
  }
  p->answer_due.reset();
  if (const auto* bye = std::get_if<goodbye>(&heard.first)) {
    if (bye->why == goodbye::cause::refused && news(p->dial_complaint, bye->reason))
      observer_.on_refused_by_peer(p->id, g.remote(), bye->reason);
    if (bye->why == goodbye::cause::refused) // the reason's "here" is the other node
      note_refusal(p->id, {bye->why, (bye->split ? "" : "it says: ") + bye->reason, {}, bye->split});
    if (bye->removed_at) handler_.on_removed(p->id, bye->removed_at);
    co_return p->has_stream();
  }
  const auto* other = std::get_if<hello>(&heard.first);
  if (other == nullptr) {
    absent.note(p->id, {absence::cause::silent, error}, loop.now());
    if (news(p->dial_complaint, error)) observer_.on_dial_failed(p->id, address, error);
    co_return p->has_stream();
  }
  // The members may have changed during the wait.
  if (std::optional<goodbye> bye = objection(g.stream(), *other, p->id)) {
    note_refusal(p->id, *bye);
    coro::task<void> refused = refuse(g, p->id, std::move(*bye));
    co_await std::move(refused);
    co_return false;
  }
  const bool adopted = adopt(*p, g, *other, true);
  co_return adopted || p->has_stream();
}

} // namespace quorumd::wire
