#include "tests/sim/sites/site_clients.hpp"

#include <array>
#include <map>

namespace quorumd::sim {

using namespace std::chrono_literals;

site_clients::site_clients(sites_world& w, location& l, prng p, bool compacts)
    : world_(w)
    , at_(l)
    , random_(p)
    , compacts_(compacts)
    , keys_(random_.pick(std::array<std::uint64_t, 3>{5, 40, 300}))
    , think_most_(random_.pick(std::array<coro::duration, 3>{100ms, 500ms, 4s}))
    , entropy_(p.fork(1))
    , loop_(w.clock().make_loop(l.name + " clients", l.client_host))
    , network_(w.network().attach(l.client_host))
    , tasks_(std::make_unique<coro::task_group>(*loop_)) {
  loop_->post([this] {
    client_ = std::make_unique<client::client>(*loop_, *network_, entropy_,
                                               client::client_options{.endpoints = at_.endpoints(), .patient = true});
    tasks_->spawn(work());
  });
}

site_clients::~site_clients() {
  coro::task_group ending(*loop_);
  loop_->post([&] { ending.spawn(end()); });
  world_.clock().drain(at_.client_host, 1'000'000);
  client_.reset();
  tasks_.reset();
  world_.clock().release(*loop_);
}

coro::task<void> site_clients::end() {
  tasks_->cancel();
  co_await tasks_->join();
  co_await client_->stop();
}

coro::task<client::call_result> site_clients::send(kv::command c) {
  const coro::time_point began = loop_->now();
  client::call_result answer = co_await client_->call(std::move(c), began + 3s, client::client::repeat::idempotent);
  const bool is_answered = answer || answer.error().code() == wire::request_errc::store ||
                           answer.error().code() == wire::request_errc::refused;
  if (!is_answered && began > at_.disturbed_until)
    world_.complain(at_.name +
                    " does not serve its clients, although its members are well: " + answer.error().message());
  co_return answer;
}

coro::task<void> site_clients::change_own(std::uint64_t changes) {
  std::map<std::string, std::string> values;
  while (values.size() < std::min(changes, keys_))
    values[at_.prefix + std::to_string(random_.below(keys_))] =
        std::to_string(random_.next()) + std::string(random_.below(400), 'v');
  kv::txn t;
  for (const auto& [key, value] : values)
    t.success.push_back(random_.below(4) == 0 ? kv::operation{kv::delete_range{.key = key, .range_end = {}}}
                                              : kv::operation{kv::put{.key = key, .value = value, .lease = {}}});
  const client::call_result answer = co_await send(std::move(t));
  if (!answer && answer.error().code() == wire::request_errc::refused) world_.complain(answer.error().message());
}

/// The checker sees it if the copy changes.
coro::task<void> site_clients::attack_copy() {
  const copied_prefix& c = world_.copies()[random_.below(world_.copies().size())];
  // A wipe could take the mark away while the request is on its way.
  if (&c.target != &at_ || !c.checker.mark() || at_.members.size() == 1) co_return;
  const std::string key = c.checker.prefix() + std::to_string(random_.below(5));
  const std::string before = c.checker.prefix().substr(0, 3);
  const std::string end = kv::prefix_end(c.checker.prefix());
  const std::string mark = link::mark_key_of(c.checker.prefix());
  kv::txn with_unused_mark;
  with_unused_mark.success.push_back({kv::put{.key = key, .value = "forged", .lease = {}}});
  with_unused_mark.failure.push_back({kv::put{.key = mark, .value = "forged", .lease = {}}});
  const std::array<kv::command, 4> attacks{kv::put{.key = key, .value = "forged", .lease = {}},
                                           kv::delete_range{.key = key, .range_end = {}},
                                           kv::delete_range{.key = before, .range_end = end}, with_unused_mark};
  co_await send(random_.pick(attacks));
}

coro::task<void> site_clients::work() {
  co_await loop_->timers().sleep_for(random_.between(coro::duration(0s), coro::duration(2s)));
  for (std::uint64_t n = 0; n < keys_ / 50; ++n) co_await change_own(100);
  while (!rests_) {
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
      co_await send(kv::compact{at_.latest - std::min(at_.latest.value(), random_.below(4))});
    }
    co_await loop_->timers().sleep_for(random_.between(coro::duration(1ms), think_most_));
  }
}

void site_clients::reset(const std::string& prefix) {
  loop_->post([this, prefix] { tasks_->spawn(write_blank_mark(prefix)); });
}

coro::task<void> site_clients::write_blank_mark(std::string prefix) {
  const std::string key = link::mark_key_of(prefix);
  const std::string blank = link::mark().text();
  co_await send(kv::put{.key = key, .value = blank, .lease = {}});
}

} // namespace quorumd::sim
