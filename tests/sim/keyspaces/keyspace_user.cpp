#include "tests/sim/keyspaces/keyspace_user.hpp"

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
constexpr std::uint64_t register_count = 4;
constexpr coro::duration request_time = 1500ms;
constexpr std::string_view no_end{"\0", 1};

std::string register_key(std::uint64_t n) {
  return std::string(register_prefix) + std::to_string(n);
}
} // namespace

std::string keyspace_name(std::uint64_t number) {
  return number == 0 ? "default" : "k" + std::to_string(number);
}

std::uint64_t draw_keyspace(prng& p, std::uint64_t count) {
  return 1 + p.below(p.coin() ? count : std::min<std::uint64_t>(count, 2));
}

void keyspace_user::enter(std::string keyspace, node_id member) {
  keyspace_ = std::move(keyspace);
  member_ = member;
  client_ = &host_.open(keyspace_, client_endpoint_of(member));
  connections_ = 0;
}

coro::task<void> keyspace_user::wander(std::uint64_t keyspaces, coro::duration think_most, coro::time_point until) {
  while (now() < until) {
    const std::uint64_t number = draw_keyspace(random_, keyspaces);
    enter(keyspace_name(number), random_.pick(host_.nodes().with_data()));
    for (std::uint64_t left = random_.between(1, 40); left != 0 && now() < until; --left) {
      co_await step();
      co_await host_.loop().timers().sleep_for(random_.between(coro::duration(100us), think_most));
      if (!client_->connected()) break;
    }
    co_await host_.close(client_);
  }
}

coro::task<void> keyspace_user::flood(std::string keyspace, coro::time_point until) {
  enter(std::move(keyspace), random_.pick(host_.nodes().with_data()));
  while (now() < until) co_await fill_and_delete(30);
  co_await host_.close(client_);
}

coro::task<void> keyspace_user::probe(std::string keyspace, coro::duration bound, coro::time_point until) {
  bound_ = bound;
  const std::vector<node_id> members = host_.nodes().with_data();
  for (std::uint64_t n = 0; n < members.size() || now() < until; ++n) {
    enter(keyspace, members[n % members.size()]);
    co_await write(false);
    co_await read(false);
    co_await host_.close(client_);
    co_await host_.loop().timers().sleep_for(20ms);
  }
}

coro::task<client::call_result> keyspace_user::send(client::client_body body) {
  began_ = now();
  client::call_result answer =
      co_await client_->call(std::move(body), began_ + std::max(bound_.value_or(0s), request_time));
  if (connections_ != client_->counters().connections) {
    connections_ = client_->counters().connections;
    own_write_ = {};
    watched_ = {};
    versions_.clear();
  }
  if (bound_ && !answer) complain("it does not serve: " + answer.error().message());
  if (bound_ && now() - began_ > *bound_) complain("an answer took " + std::to_string((now() - began_) / 1ms) + " ms");
  if (!answer && answer.error().message().ends_with(node::keyspace_deleted) && !history().doomed)
    complain("it claims to be deleted");
  co_return answer;
}

coro::task<void> keyspace_user::step() {
  const std::uint64_t drawn = random_.below(100);
  if (drawn < 40) {
    co_await write(drawn < 10);
    if (random_.coin()) co_await read(true);
  } else if (drawn < 70) {
    co_await read(false);
  } else if (drawn < 85) {
    co_await watch();
  } else if (drawn < 90) {
    co_await lease();
  } else if (drawn < 95) {
    co_await fill_and_delete(random_.between(1, 4));
  } else if (drawn < 97) {
    co_await send(kv::command(kv::auth_command{kv::add_role{"reader"}}));
  } else if (drawn < 99) {
    co_await send(kv::command(kv::auth_command{kv::delete_role{"reader"}}));
  } else {
    co_await send(kv::command(kv::open_session{.nonce = random_.next(), .idle_ms_max = 1000}));
  }
}

coro::task<void> keyspace_user::write(bool compares) {
  const std::string key = register_key(random_.below(register_count));
  const std::string value = records_.new_value(keyspace_);
  const revision expected = versions_[key];
  const kv::put put{.key = key, .value = value};
  kv::txn t;
  t.compares.push_back(
      {.key = key, .target = kv::compare_target::mod, .number = static_cast<std::int64_t>(expected.value())});
  t.success.push_back({put});
  const kv::command command = compares ? kv::command(t) : kv::command(put);
  const auto member_time = [this] { return host_.clock().clock_of(member_.value()).now(); };
  // The clock of a busy member is ahead of virtual time, and the client waits for that time too.
  const coro::time_point sent = std::min(member_time(), host_.clock().at_owner(member_.value(), host_.clock().now()));
  const client::call_result answer = co_await send(command);
  if (!answer) co_return;
  const auto& r = std::get<kv::reply>(answer->reply.body);
  const bool wrote = !compares || std::get<kv::txn_reply>(r.body).succeeded;
  complain(history().answered(began_, now(), r.revision, wrote));
  if (!wrote) co_return;
  complain(history().shown(key, r.revision, value));
  if (compares) history().read(key, expected, r.revision - 1);
  // A member that lags holds the answer only until its deadline, by its own clock. The client rounds that down.
  if (member_time() - sent < request_time - 101ms) own_write_ = r.revision;
}

void keyspace_user::check(const kv::key_value_view& v) {
  if (v.version == 0) return;
  if (!v.value.text().starts_with(keyspace_ + "#"))
    return complain("the key " + std::string(v.key) + " has a foreign value");
  if (v.key.starts_with(register_prefix)) complain(history().shown(v.key, v.mod_revision, v.value));
}

coro::task<void> keyspace_user::read(bool stale) {
  const std::string end = kv::prefix_end(register_prefix);
  const client::range_read registers{.request = {.key = register_prefix, .range_end = end}, .serializable = stale};
  const client::call_result answer = co_await send(registers);
  if (!answer) co_return;
  const auto& r = std::get<kv::range_reply>(answer->reply.body);
  if (r.revision < own_write_) complain("a read misses the client's own write");
  if (!stale) complain(history().answered(began_, now(), r.revision, false));
  versions_.clear();
  for (const kv::key_value_view& v : r.kvs) {
    check(v);
    versions_[std::string(v.key)] = v.mod_revision;
  }
  for (std::uint64_t n = 0; n != register_count; ++n)
    history().read(register_key(n), versions_[register_key(n)], r.revision);
}

/// The watch covers all keys, so every revision has an event.
coro::task<void> keyspace_user::watch() {
  const client::watch_request all{.key = no_end, .range_end = no_end, .start = watched_, .wait = 200ms};
  const client::call_result answer = co_await send(all);
  if (!answer || (all.start.at && !watched_.at)) co_return;
  const auto& r = std::get<client::watch_reply>(answer->reply.body);
  const kv::change_place from = std::exchange(watched_, r.next);
  if (!from.at) co_return;
  revision last = from.sub == 0 ? from.at.prev() : from.at;
  for (const kv::event& e : r.events) {
    const revision at = e.kv.mod_revision;
    if (at < from.at || (at != last && at != last.next()))
      complain("a watch has a gap after revision " + std::to_string(last.value()));
    last = at;
    check(e.kv);
  }
  if (r.next.at > last.next()) complain("a watch skips revisions");
}

/// Grants a lease, or renews it. Sometimes it leaves the lease idle, and looks just before its end.
coro::task<void> keyspace_user::lease() {
  const lease_id id(random_.between(1, 2));
  const std::chrono::seconds ttl(2 * id.value());
  const client::call_result granted = co_await send(kv::command(kv::grant_lease{id, ttl.count()}));
  if (granted) {
    complain(history().lease_missing(id, began_, now()));
    history().lease_promised(id, now(), began_ + ttl);
    if (random_.below(4) == 0) co_await host_.loop().timers().sleep_until(began_ + ttl - 200ms);
  }
  const auto what = granted ? kv::lease_question::kind::time : kv::lease_question::kind::renew;
  const client::call_result asked = co_await send(kv::command(kv::lease_question{.what = what, .id = id}));
  if (!asked) co_return;
  const auto& a = std::get<kv::lease_answer>(std::get<kv::reply>(asked->reply.body).body);
  if (a.ttl_s < 0) complain(history().lease_missing(id, began_, now()));
  if (a.ttl_s > 0 && !granted) history().lease_promised(id, now(), began_ + ttl);
}

coro::task<void> keyspace_user::fill_and_delete(std::uint64_t hundreds) {
  const std::string value = records_.new_value(keyspace_);
  for (std::uint64_t hundred = 0; hundred != hundreds; ++hundred) {
    std::vector<std::string> keys;
    for (std::uint64_t n = 0; n != 100; ++n) keys.push_back("b" + std::to_string(hundred * 100 + n));
    kv::txn t;
    for (const std::string& key : keys) t.success.push_back({kv::put{.key = key, .value = value}});
    const client::call_result filled = co_await send(kv::command(std::move(t)));
    if (!filled) break;
  }
  co_await send(kv::command(kv::delete_range{.key = "b", .range_end = "c"}));
}

} // namespace quorumd::sim
