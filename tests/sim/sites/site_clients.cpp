#include "tests/sim/sites/site_clients.hpp"

#include "daemon/kv/copy_limits.hpp"

#include <array>
#include <map>

namespace quorumd::sim {

using namespace std::chrono_literals;

site_clients::site_clients(client_host& h, location& l, const std::deque<copied_prefix>& copies, prng p)
    : host_(h)
    , at_(l)
    , copies_(copies)
    , random_(p)
    , compacts_(random_.coin() && !l.nodes.the_plan().charter)
    , keys_(random_.pick(std::array<std::uint64_t, 3>{5, 40, 150}))
    , think_most_(random_.pick(std::array<coro::duration, 3>{100ms, 500ms, 4s})) {}

coro::task<client::call_result> site_clients::send(kv::command c) {
  return call(std::move(c));
}

coro::task<client::call_result> site_clients::call(client::client_body body) {
  // With users, only the admin socket admits this client, and a redirect to the leader leaves it.
  if (client_ != nullptr && at_.nodes.the_plan().load.users &&
      client_->endpoint().ends_with(":" + std::to_string(client_endpoint_of(node_id(1)).port)))
    client_ = nullptr;
  if (client_ == nullptr) client_ = &host_.open({.endpoints = at_.endpoints(), .patient = true});
  const plan& p = at_.nodes.the_plan();
  return client_->call(std::move(body), host_.clock().now() + 3s + 10 * (p.log_worker.most + p.network.delay_most),
                       client::client::repeat::idempotent);
}

coro::task<void> site_clients::change_own(std::uint64_t changes) {
  std::map<std::string, std::string> values;
  while (values.size() < std::min(changes, keys_)) {
    const std::string unique = std::to_string(random_.next());
    values[at_.prefix + std::to_string(random_.below(keys_))] = unique + std::string(random_.below(400), 'v');
  }
  kv::txn t;
  for (const auto& [key, value] : values)
    t.success.push_back(random_.below(4) == 0 ? kv::operation{kv::delete_range{.key = key, .range_end = {}}}
                                              : kv::operation{kv::put{.key = key, .value = value, .lease = {}}});
  const client::call_result answer = co_await send(std::move(t));
  // A member that has just learned the routes of the others ends its earlier connections.
  if (!answer && answer.error().code() == wire::request_errc::refused &&
      !answer.error().message().ends_with("connect again"))
    at_.nodes.complain(answer.error().message());
}

/// The checker sees it if the copy changes.
coro::task<void> site_clients::attack_copy() {
  const copied_prefix& c = copies_[random_.below(copies_.size())];
  // A wipe could take the mark away while the request is on its way.
  if (&c.target != &at_ || !c.checker.mark() || at_.nodes.ids().size() == 1) co_return;
  const std::string key = c.checker.prefix() + std::to_string(random_.below(5));
  const std::string before = c.checker.prefix().substr(0, 3);
  const std::string end = kv::prefix_end(c.checker.prefix());
  const std::string mark = link::mark_key_of(c.checker.prefix());
  kv::txn with_unused_mark;
  with_unused_mark.success.push_back({kv::put{.key = key, .value = "changed", .lease = {}}});
  with_unused_mark.failure.push_back({kv::put{.key = mark, .value = "changed", .lease = {}}});
  const std::array<kv::command, 4> attacks{kv::put{.key = key, .value = "changed", .lease = {}},
                                           kv::delete_range{.key = key, .range_end = {}},
                                           kv::delete_range{.key = before, .range_end = end}, with_unused_mark};
  co_await send(random_.pick(attacks));
}

coro::task<void> site_clients::work(coro::time_point until) {
  co_await host_.loop().timers().sleep_for(random_.between(coro::duration(0s), coro::duration(2s)));
  for (std::uint64_t n = 0; n < keys_ / 50; ++n) co_await change_own(100);
  while (host_.clock().now() < until) {
    const std::uint64_t drawn = random_.below(100);
    if (drawn < 70) {
      co_await change_own(drawn < 2 ? 60 : drawn < 12 ? 4 : 1);
    } else if (drawn < 72) {
      const std::string first = at_.prefix + std::to_string(random_.below(10));
      const std::string end = kv::prefix_end(first);
      co_await send(kv::delete_range{.key = first, .range_end = end});
    } else if (drawn < 82) {
      co_await send(kv::put{.key = "other", .value = "noise", .lease = {}});
    } else if (drawn < 92) {
      co_await attack_copy();
    } else if (compacts_) {
      const revision to = at_.latest - std::min(at_.latest.value(), random_.below(4));
      at_.nodes.changes().compaction_asked(to);
      co_await send(kv::compact{to});
    }
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), think_most_));
  }
}

coro::task<void> site_clients::write_past(revision passed) {
  co_await change_own(4);
  for (int n = 0; n != 40 && at_.latest <= passed.next(); ++n)
    co_await send(kv::put{.key = "other", .value = "noise", .lease = {}});
  if (!compacts_) co_return;
  at_.nodes.changes().compaction_asked(at_.latest);
  co_await send(kv::compact{at_.latest});
}

coro::task<void> site_clients::reset(std::string prefix) {
  const std::string key = link::mark_key_of(prefix);
  const std::string blank = link::mark().text();
  for (bool is_done = false; !is_done;) {
    const client::call_result answer = co_await send(kv::put{.key = key, .value = blank, .lease = {}});
    is_done = answer.has_value();
  }
}

coro::task<void> site_clients::accept_losses() {
  for (bool is_done = false; !is_done;) {
    const client::call_result told = co_await call(client::health_request{});
    if (!told) continue;
    const cluster_id known = client_->server().cluster;
    const std::uint64_t now_ms = std::get<client::health_reply>(told->reply.body).unix_ms;
    const std::string text = link::acceptance{known, now_ms}.text();
    const client::call_result answer = co_await send(kv::put{.key = link::acceptance_keys, .value = text, .lease = {}});
    is_done = answer.has_value() && client_->server().cluster == known && now_ms != 0;
  }
}

coro::task<void> site_clients::limit_copies(std::uint64_t bytes) {
  const std::string value = std::to_string(bytes);
  for (const copied_prefix& c : copies_) {
    const std::string key = kv::limit_key_of(c.checker.prefix());
    kv::command change = kv::delete_range{.key = key, .range_end = {}};
    if (bytes != 0) change = kv::put{.key = key, .value = value, .lease = {}};
    for (bool is_done = &c.target != &at_; !is_done;) {
      const client::call_result answer = co_await send(change);
      is_done = answer.has_value() || (bytes != 0 && answer.error().is_refusal());
    }
  }
}

} // namespace quorumd::sim
