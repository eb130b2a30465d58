#include "tests/sim/hotstuff/member_clients.hpp"

#include "tests/sim/commands.hpp"

#include <algorithm>
#include <variant>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

template <class Body>
const Body& body_of(const client::call_result& answer) {
  return std::get<Body>(std::get<kv::reply>(answer->reply.body).body);
}

action on_key(action::kind what, std::string key, std::string end = {}) {
  return {.what = what, .key = std::move(key), .end = std::move(end), .value = {}};
}

} // namespace

member_clients::member_clients(hotstuff_stage& s, const member_plan& m, prng p)
    : stage_(s)
    , member_(m)
    , host_(100 + m.host)
    , random_(p)
    , entropy_(p.fork(1))
    , loop_(s.clock.make_loop(m.name() + " clients", host_))
    , network_(s.network.attach(host_))
    , tasks_(std::make_unique<coro::task_group>(*loop_)) {
  loop_->post([this] {
    const client::client_options o{.endpoints = {{{member_.name(), 2379}, {}}}, .patient = true};
    client_ = std::make_unique<client::client>(*loop_, *network_, entropy_, o);
    tasks_->spawn(work());
    tasks_->spawn(hold_leases());
  });
}

member_clients::~member_clients() {
  coro::task_group ending(*loop_);
  loop_->post([&] { ending.spawn(end()); });
  stage_.clock.drain(host_, 1'000'000);
  client_.reset();
  tasks_.reset();
  stage_.clock.release(*loop_);
}

coro::task<void> member_clients::end() {
  tasks_->cancel();
  co_await tasks_->join();
  co_await client_->stop();
}

std::string member_clients::draw_key() {
  return (random_.coin() ? member_.prefix() : std::string(shared_prefix)) + std::to_string(random_.below(4));
}

action member_clients::put_for(const operation& o, std::string key) {
  action a = on_key(action::kind::put, std::move(key));
  a.value = service_record::value_for(o, random_.below(50) == 0 ? 5000 : random_.below(40));
  return a;
}

coro::task<client::call_result> member_clients::send(client::client_body body, kv::session_call call) {
  using enum client::client::repeat;
  return client_->call(std::move(body), loop_->now() + 3s, call ? idempotent : certain, call);
}

coro::task<void> member_clients::write(operation* o, kv::session_call call) {
  const client::call_result answer = co_await send(command_of(*o), call);
  if (answer) {
    if (!take_reply(std::get<kv::reply>(answer->reply.body), *o)) stage_.found.complain("a write has a wrong reply");
    stage_.record.end(*o, outcome::ok);
    written_ = std::max(written_, o->asked_at);
    co_return;
  }
  const client::call_error& e = answer.error();
  if (e.code() != wire::request_errc::unknown) stage_.record.end(*o, outcome::not_applied);
  if (e.code() == wire::request_errc::store && e.store().code() == kv::errc::session_unknown)
    stage_.found.complain("a session of " + member_.name() + " has ended early");
}

coro::task<void> member_clients::put(std::string key, lease_id lease, kv::session_call call) {
  operation& o = stage_.record.begin(member_, operation::kind::write);
  o.then.push_back(put_for(o, std::move(key)));
  o.then.front().lease = lease.value();
  return write(&o, call);
}

coro::task<void> member_clients::put_in_session() {
  if (!session_) {
    const client::call_result answer = co_await send(kv::command(kv::open_session{random_.next(), 600'000}));
    if (!answer) co_return;
    session_.session = body_of<kv::open_session_reply>(answer).session;
    stage_.record.opened(session_.session);
  }
  session_.answered = session_.sequence++;
  co_await put(draw_key(), {}, session_);
}

coro::task<void> member_clients::transact() {
  operation& o = stage_.record.begin(member_, operation::kind::write);
  o.conditions.push_back({.key = draw_key(), .equal = random_.coin(), .number = random_.below(3), .value = {}});
  o.then = {put_for(o, member_.prefix() + "txn"), on_key(action::kind::erase, draw_key())};
  o.otherwise = {put_for(o, draw_key()), on_key(action::kind::get, draw_key())};
  co_await write(&o);
}

coro::task<void> member_clients::read() {
  operation& o = stage_.record.begin(member_, operation::kind::read);
  o.then.push_back(random_.below(4) == 0 ? on_key(action::kind::get, "a", "z") : on_key(action::kind::get, draw_key()));
  const client::call_result answer = co_await send(client::range_read{read_of(o.then.front())});
  if (answer) take_reply(std::get<kv::range_reply>(answer->reply.body), o);
  stage_.record.end(o, answer ? outcome::ok : outcome::not_applied);
  if (answer) read_ = o.asked_at;
}

/// The liar's row must not pass for that of another member.
coro::task<void> member_clients::ask_status() {
  const client::call_result answer = co_await send(client::status_request{.all = true});
  if (!answer) co_return;
  for (const client::status_row& row : std::get<client::status_reply>(answer->reply.body).rows) {
    const member_plan* const about = stage_.plan.find(row.id);
    if (about == nullptr || about->name() != row.name || (!about->lies && !row.corrupt.empty()))
      stage_.found.complain("the status of " + member_.name() + " has a false row for " + row.name);
  }
}

coro::task<void> member_clients::work() {
  for (;;) {
    const std::uint64_t drawn = random_.below(100);
    if (drawn < 30)
      co_await put(draw_key());
    else if (drawn < 45)
      co_await put_in_session();
    else if (drawn < 60)
      co_await transact();
    else if (drawn < 64)
      co_await put(stage_.plan.liar().prefix() + "foreign");
    else if (drawn < 68)
      co_await ask_status();
    else
      co_await read();
    const coro::duration most = random_.below(3) == 0 ? coro::duration(5ms) : stage_.plan.think_most;
    co_await loop_->timers().sleep_for(random_.between(coro::duration(1ms), most));
  }
}

coro::task<void> member_clients::hold_leases() {
  for (std::uint64_t number = 1;; ++number) {
    co_await loop_->timers().sleep_for(random_.between(coro::duration(1ms), coro::duration(5s)));
    const lease_id id(member_.host * 1000 + number);
    const std::chrono::seconds ttl(random_.between(2, 5));
    coro::time_point asked = loop_->now();
    const client::call_result granted = co_await send(kv::command(kv::grant_lease{id, ttl.count()}));
    if (!granted) continue;
    stage_.record.promised(id, asked, ttl);
    co_await put(draw_key(), id);
    while (random_.coin()) {
      co_await loop_->timers().sleep_for(random_.between(coro::duration(1ms), coro::duration(ttl)));
      asked = loop_->now();
      const client::call_result renewed = co_await send(kv::command(kv::lease_question{.id = id}));
      if (renewed && body_of<kv::lease_answer>(renewed).ttl_s > 0) stage_.record.promised(id, asked, ttl);
    }
    if (random_.below(4) != 0) continue;
    stage_.record.released(id);
    co_await send(kv::command(kv::revoke_lease{id}));
  }
}

} // namespace quorumd::sim
