#include "daemon/client/library/lease_calls.hpp"

#include "daemon/client/library/key_calls.hpp"
#include "daemon/client/lock_waiter.hpp"

#include <utility>

namespace quorumd::library {
namespace {

constexpr std::chrono::milliseconds retry_pause{50};

v1::error lease_has_ended() {
  return {v1::errc::lease_ended, "the lease has ended, or could not be renewed in time"};
}

} // namespace

coro::task<std::shared_ptr<v1::lease::state>> lease_calls::new_lease(std::chrono::seconds ttl) {
  const coro::duration asked = client::uptime();
  kv::command c = kv::grant_lease{.id = {}, .ttl_s = ttl.count()};
  std::shared_ptr<client::lease_life> life;
  try {
    const client::client_answer answer = co_await line_.write(std::move(c));
    const auto granted = expect<kv::grant_lease_reply>(expect<kv::reply>(answer.reply.body).body);
    life = keeper_.keep(granted.id, asked, std::chrono::seconds(granted.ttl_s));
  } catch (const v1::error& e) {
    if (e.code() != v1::errc::outcome_unknown) throw;
    throw v1::error(v1::errc::unavailable, e.what()); // the user has nothing, and nothing to clear up
  }
  auto state = std::make_shared<v1::lease::state>(life, std::bind_front(dropped_, life->id()));
  for (const coro::time_point until = line_.deadline(); life->left() < life->ttl() / 3;) { // the grant was slow
    const coro::duration limit = until - line_.loop().now();
    const auto renewed = co_await client::renew(&line_.loop(), &line_.connection(), life.get(), limit);
    const bool is_late = line_.loop().now() >= until;
    if (!renewed && (is_late || error_of(renewed.error()).code() != v1::errc::unavailable))
      throw error_of(renewed.error());
    if (life->has_ended() || is_late) throw lease_has_ended();
    if (!renewed) co_await line_.loop().timers().sleep_for(retry_pause);
  }
  co_return state;
}

coro::task<v1::lease> lease_calls::grant(std::chrono::seconds ttl) {
  auto state = co_await new_lease(ttl);
  co_return v1::lease(std::move(state));
}

coro::task<std::int64_t> lease_calls::revoke(v1::lease l) {
  const lease_id id(static_cast<std::uint64_t>(l.id()));
  keeper_.end(id); // before the cluster can give its lock to another
  kv::command c = kv::revoke_lease{id};
  const client::client_answer answer = co_await line_.write(std::move(c));
  keeper_.forget(id);
  co_return static_cast<std::int64_t>(expect<kv::reply>(answer.reply.body).revision.value());
}

coro::task<v1::lock> lease_calls::acquire(std::string name, std::chrono::seconds ttl, std::string value,
                                          std::chrono::milliseconds wait) {
  using client::lock_waiter;
  using enum client::queue_place::standing;
  if (name.empty()) throw v1::error(v1::errc::invalid, "the lock's name is empty");
  const lock_waiter::limits limits{.until = end_of_wait(line_.loop(), wait)};
  const auto lease = co_await new_lease(ttl); // after a failure, its revocation leaves the queue
  lock_waiter waiter({line_.loop(), line_.detector(), line_.connection(), watching_.connection(), line_.timeout(),
                      watching_.hold_max()},
                     name, std::move(value), lease->life);
  const auto entered = co_await waiter.enter();
  if (!entered) throw error_of(entered.error());
  const auto now = co_await waiter.wait(limits);
  if (!now) throw error_of(now.error());
  if (*now == lost || !lease->is_alive()) throw lease_has_ended();
  if (*now == blocked) throw v1::error(v1::errc::invalid, client::without_lease(waiter.place().before()));
  if (*now == waits) throw v1::error(v1::errc::timed_out, "somebody else still has the lock");
  keeper_.add_guard(lock_waiter::guard(waiter, lock_waiter::detection::poll));
  co_return v1::lock{v1::lease(lease), waiter.place().key(),
                     static_cast<std::int64_t>(waiter.place().created().value())};
}

} // namespace quorumd::library
