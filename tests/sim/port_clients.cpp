#include "tests/sim/port_clients.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <array>
#include <utility>
#include <variant>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t clients_owner = 100; // the owner of their loop
constexpr std::size_t client_handlers_max = 1'000'000;

} // namespace

port_clients::port_clients(scheduler& s, cluster& c, const plan& p, counters& n)
    : clock_(s)
    , cluster_(c)
    , plan_(p)
    , counters_(n) {
  if (p.load.lines == 0) return;
  loop_ = s.make_loop("clients", clients_owner);
  asking_ = std::make_unique<coro::task_group>(*loop_);
  ending_ = std::make_unique<coro::task_group>(*loop_);
  loop_->post([this] {
    for (std::uint64_t i = 0; i < plan_.load.lines; ++i) add_line();
  });
}

void port_clients::add_line() {
  const prng random = clock_.random().fork(2000 + lines_.size());
  lines_.push_back(std::make_unique<line>(
      line{cluster_.network().attach(host_of_line(lines_.size())), sim_entropy(random.fork(1)), {}}));
  line& l = *lines_.back();
  l.client = std::make_unique<client::client>(*loop_, *l.network, l.entropy, draw_options(random.fork(2)));
}

port_clients::~port_clients() {
  if (!loop_) return;
  loop_->post([this] { ending_->spawn(end(this)); });
  clock_.drain(clients_owner, client_handlers_max);
  lines_.clear();
  asking_.reset();
  ending_.reset();
  clock_.release(*loop_);
}

coro::task<void> port_clients::end(port_clients* all) {
  all->asking_->cancel();
  co_await all->asking_->join();
  all->sessions_.clear();
  for (const auto& l : all->lines_) co_await l->client->stop();
}

void port_clients::gather(counters& into) const {
  for (const auto& l : lines_) {
    into[counter::port_connections] += l->client->counters().connections;
    into[counter::requests_sent_again] += l->client->counters().retries;
  }
}

/// Most clients know every node, in random order. Some know only one, which stays a member, and learn the others from
/// it.
client::client_options port_clients::draw_options(prng p) const {
  client::client_options o;
  const std::uint64_t all = plan_.nodes + plan_.spares;
  const std::uint64_t first = p.below(plan_.nodes);
  const std::uint64_t known = p.below(4) == 0 && !plan_.changes_members() ? 1 : all;
  for (std::uint64_t i = 0; i < known; ++i) {
    const node_id id(1 + (first + i) % all);
    o.endpoints.push_back({.tcp = client_endpoint_of(id), .socket_path = {}});
  }
  if (plan_.charter) o.endpoints = {{client_endpoint_of(plan_.charter->member_for(lines_.size() - 1)), {}}};
  if (plan_.load.users) o.token = [this] { return cluster_.root_token(); };
  o.bulk = p.below(4) == 0;
  o.patient = p.coin();
  o.connect_timeout = p.pick(std::array<std::chrono::milliseconds, 3>{100ms, 500ms, 2000ms});
  return o;
}

void port_clients::submit(std::uint64_t line, node::write_request r) {
  loop_->post([this, line, asked = std::move(r)]() mutable {
    asking_->spawn(write(this, lines_[line]->client.get(), std::move(asked)));
  });
}

void port_clients::submit(std::uint64_t line, node::read_request r) {
  loop_->post([this, line, asked = std::move(r)]() mutable {
    asking_->spawn(read(this, lines_[line]->client.get(), std::move(asked)));
  });
}

void port_clients::open_session(std::uint64_t line, node::reply_to to, coro::time_point deadline,
                                std::chrono::milliseconds idle) {
  loop_->post([this, line, to, deadline, idle] {
    sim::port_clients::line& l = *lines_[line];
    std::unique_ptr<session>& s = sessions_[to.slot];
    s.reset(new session{client::client_session(*l.client, l.entropy), {}});
    asking_->spawn(open(&s->session, to, deadline, idle));
  });
}

void port_clients::close_session(std::uint32_t client) {
  loop_->post([this, client] { asking_->spawn(close(std::move(sessions_[client]), clock_.now() + 1s)); });
}

kv::session_call port_clients::next_command(std::uint32_t client) {
  session& s = *sessions_[client];
  if (!s.session.has_room()) s.open.clear();
  s.open.push_back(s.session.begin());
  return s.open.back().call();
}

void port_clients::answered(std::uint32_t client) {
  sessions_[client]->open.clear();
}

coro::task<void> port_clients::open(client::client_session* s, node::reply_to to, coro::time_point deadline,
                                    std::chrono::milliseconds idle) {
  auto opening = s->open(deadline, idle);
  const auto opened = co_await std::move(opening);
  if (opened)
    to.sink->wrote(to, kv::reply{.revision = {}, .body = kv::open_session_reply{s->begin().call().session}});
  else if (opened.error().code() == node::request_errc::store)
    to.sink->wrote(to, opened.error().store());
  else
    to.sink->failed(to, opened.error().code(), opened.error().message());
}

coro::task<void> port_clients::close(std::unique_ptr<session> s, coro::time_point deadline) {
  auto closing = s->session.close(deadline);
  co_await std::move(closing);
}

/// Creates the answer that a node would give.
template <class Reply>
void port_clients::pass_on(const node::reply_to& to, const client::call_result& r, answer_of<Reply> how) {
  if (r) {
    ++counters_[counter::answers_by_port];
    (to.sink->*how)(to, std::get<Reply>(r->reply.body));
  } else if (r.error().code() == node::request_errc::store) {
    (to.sink->*how)(to, r.error().store());
  } else {
    to.sink->failed(to, r.error().code(), r.error().message());
  }
}

coro::task<void> port_clients::write(port_clients* all, client::client* by, node::write_request r) {
  using repeat = client::client::repeat;
  const auto asked = kv::decode_command(std::as_const(r.command).payload());
  QUORUMD_INVARIANT(asked.has_value(), "the clients of a run encode valid requests");
  client::client_body body = asked->what;
  auto call = by->call(std::move(body), r.deadline, asked->call ? repeat::idempotent : repeat::certain, asked->call);
  const client::call_result answer = co_await std::move(call);
  all->pass_on<kv::reply>(r.to, answer, &node::reply_sink::wrote);
}

coro::task<void> port_clients::read(port_clients* all, client::client* by, node::read_request r) {
  client::client_body body = client::range_read{.request = r.range, .serializable = r.stale, .max_age = r.max_age};
  auto call = by->call(std::move(body), r.deadline);
  const client::call_result answer = co_await std::move(call);
  all->pass_on<kv::range_reply>(r.to, answer, &node::reply_sink::ranged);
}

} // namespace quorumd::sim
