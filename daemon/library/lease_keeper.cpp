#include "daemon/library/lease_keeper.hpp"

#include "daemon/client/queue_place.hpp"
#include "daemon/library/key_calls.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::library {
namespace {

constexpr std::chrono::milliseconds retry_pause{50};
/// For one attempt at a lease that the user has dropped. The client's end waits no longer.
constexpr std::chrono::seconds revoke_patience{2};

v1::error lease_has_ended() {
  return {v1::errc::lease_ended, "the lease has ended, or could not be renewed in time"};
}

/// For a write that ends with its lease. If its outcome is unknown, the user has nothing, and nothing to clear up.
coro::task<client::client_answer> write_leased(line* l, kv::command c) {
  try {
    client::client_answer answer = co_await l->write(std::move(c));
    co_return answer;
  } catch (const v1::error& e) {
    if (e.code() != v1::errc::outcome_unknown) throw;
    throw v1::error(v1::errc::unavailable, e.what());
  }
}

} // namespace

coro::task<v1::lease> lease_keeper::grant(std::chrono::seconds ttl) {
  const coro::time_point asked = line_.loop().now();
  kv::command c = kv::grant_lease{.id = {}, .ttl_s = ttl.count()};
  const client::client_answer answer = co_await write_leased(&line_, std::move(c));
  const auto granted = expect<kv::grant_lease_reply>(expect<kv::reply>(answer.reply.body).body);
  const coro::duration life =
      std::min<std::chrono::seconds>(std::chrono::seconds(granted.ttl_s), std::chrono::years(1));
  const auto state = std::make_shared<v1::lease::state>(granted.id, std::bind_front(released_, granted.id));
  state->good_until = asked + life;
  leases_[granted.id] = state;
  const coro::time_point until = line_.deadline();
  while (state->good_until.load() - line_.loop().now() < life / 3)
    co_await renew(granted.id, until); // the grant was slow
  renewing_.spawn(run_renewing(granted.id, life));
  co_return v1::lease(state);
}

coro::task<void> lease_keeper::renew(lease_id id, coro::time_point until) {
  const coro::time_point asked = line_.loop().now();
  client::client_body body = kv::command(kv::lease_question{.what = kv::lease_question::kind::renew, .id = id});
  const client::client_answer answer = co_await line_.ask(std::move(body), until);
  const std::chrono::seconds left(expect<kv::lease_answer>(expect<kv::reply>(answer.reply.body).body).ttl_s);
  if (left.count() < 0) {
    forget(id);
    throw lease_has_ended();
  }
  const auto found = leases_.find(id);
  if (const auto state = found == leases_.end() ? nullptr : found->second.lock())
    state->good_until = asked + std::min<std::chrono::seconds>(left, std::chrono::years(1));
}

coro::task<void> lease_keeper::run_renewing(lease_id id, coro::duration life) {
  const coro::duration interval = std::min<coro::duration>(life / 3, std::chrono::minutes(1));
  for (auto state = living(id); state; state = living(id)) {
    const coro::time_point good_until = state->good_until;
    state.reset(); // the user may drop it meanwhile
    // The time counts from the last request, however late its answer came.
    const coro::time_point due = std::max(good_until - life + interval, line_.loop().now() + retry_pause);
    co_await line_.loop().timers().sleep_until(due);
    if (!living(id)) co_return;
    const coro::time_point until = std::min(line_.deadline(), good_until);
    try {
      co_await renew(id, until);
    } catch (const v1::error&) { // it tries again while the lease lives
      continue;
    }
  }
}

std::shared_ptr<v1::lease::state> lease_keeper::living(lease_id id) const {
  const auto found = leases_.find(id);
  auto state = found == leases_.end() ? nullptr : found->second.lock();
  return state && state->is_alive() ? state : nullptr;
}

void lease_keeper::forget(lease_id id) {
  if (const auto state = living(id)) state->ended = true;
  leases_.erase(id);
}

coro::task<std::int64_t> lease_keeper::revoke(v1::lease l) {
  const lease_id id(static_cast<std::uint64_t>(l.id()));
  if (const auto state = living(id)) state->ended = true; // before the cluster can give its lock to another
  kv::command c = kv::revoke_lease{id};
  const client::client_answer answer = co_await line_.write(std::move(c));
  forget(id);
  co_return static_cast<std::int64_t>(expect<kv::reply>(answer.reply.body).revision.value());
}

void lease_keeper::release(lease_id id) {
  if (leases_.erase(id) != 0) revoking_.spawn(try_to_revoke(id));
}

/// Keeps trying through an outage, because the lease may have a place in the queue of a lock.
coro::task<void> lease_keeper::try_to_revoke(lease_id id) {
  for (;;) {
    client::client_body body = kv::command(kv::revoke_lease{id});
    const coro::time_point until = line_.loop().now() + revoke_patience;
    try {
      const client::client_answer answer = co_await line_.ask(std::move(body), until);
      co_return;
    } catch (const v1::error& e) {
      if (e.code() != v1::errc::unavailable || renewing_.cancelled()) co_return; // it expires by itself
    }
    co_await line_.loop().timers().sleep_for(retry_pause); // the failure may have come at once
  }
}

coro::task<void> lease_keeper::stop() {
  renewing_.cancel();
  co_await renewing_.join();
  co_await line_.loop().yield(); // for the leases of calls that were just cancelled
  while (!leases_.empty()) forget(leases_.begin()->first);
  co_await revoking_.join();
}

coro::task<v1::lock> acquire(lease_keeper* keeper, line* l, line* watching, std::string name, std::chrono::seconds ttl,
                             std::string value, std::chrono::milliseconds wait) {
  using standing = client::queue_place::standing;
  if (name.empty()) throw v1::error(v1::errc::invalid, "the lock's name is empty");
  const coro::time_point until = end_of_wait(l->loop(), wait);
  const v1::lease lease = co_await keeper->grant(ttl); // after a failure, its revocation leaves the queue
  client::queue_place place(name, std::move(value), lease_id(static_cast<std::uint64_t>(lease.id())));
  const client::client_answer entered = co_await write_leased(l, place.enter());
  place.entered(expect<kv::reply>(entered.reply.body).revision, std::nullopt);
  for (;;) {
    const client::client_answer answer = co_await l->ask(place.look());
    const auto& reply = expect<kv::reply>(answer.reply.body);
    const auto& found = expect<kv::txn_reply>(reply.body);
    const standing now = place.looked(reply.revision, client::first_key(found, 0), client::first_key(found, 1));
    if (now == standing::lost || !lease.is_alive()) throw lease_has_ended();
    if (now == standing::has_name)
      co_return v1::lock{lease, place.key(), static_cast<std::int64_t>(place.created().value())};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - l->loop().now());
    if (left.count() <= 0) throw v1::error(v1::errc::timed_out, "somebody else still has the lock");
    const v1::position from{static_cast<std::int64_t>(place.watch_from().value())};
    auto waiting =
        watch(watching, place.before(), from, std::min<std::chrono::milliseconds>(left, std::chrono::seconds(10)));
    try {
      const v1::changes ignored = co_await std::move(waiting);
    } catch (const v1::error& e) {
      if (e.code() != v1::errc::compacted) throw;
    }
  }
}

} // namespace quorumd::library
