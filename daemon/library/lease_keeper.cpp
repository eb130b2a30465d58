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

coro::task<client::queue_place::standing> look_at_queue(line* l, client::queue_place* place) {
  const client::client_answer answer = co_await l->ask(place->look());
  const auto& reply = expect<kv::reply>(answer.reply.body);
  const auto& found = expect<kv::txn_reply>(reply.body);
  co_return place->looked(reply.revision, client::first_key(found, 0), client::first_key(found, 1));
}

} // namespace

coro::task<v1::lease> lease_keeper::grant(std::chrono::seconds ttl) {
  const coro::duration asked = client::uptime();
  kv::command c = kv::grant_lease{.id = {}, .ttl_s = ttl.count()};
  const client::client_answer answer = co_await write_leased(&line_, std::move(c));
  const auto granted = expect<kv::grant_lease_reply>(expect<kv::reply>(answer.reply.body).body);
  const auto state = std::make_shared<v1::lease::state>(granted.id, std::bind_front(released_, granted.id));
  const shared_life life = state->life;
  life->confirm(asked, std::chrono::seconds(granted.ttl_s));
  leases_[granted.id] = life;
  for (const coro::time_point until = line_.deadline(); life->left() < life->ttl() / 3;) { // the grant was slow
    const coro::duration limit = until - line_.loop().now();
    const auto renewed = co_await client::renew(&line_.loop(), &line_.connection(), life.get(), limit);
    const bool is_late = line_.loop().now() >= until;
    if (!renewed && (is_late || error_of(renewed.error()).code() != v1::errc::unavailable))
      throw error_of(renewed.error());
    if (life->has_ended() || is_late) throw lease_has_ended();
    if (!renewed) co_await line_.loop().timers().sleep_for(retry_pause);
  }
  renewing_.spawn(client::keep_renewing(&line_.loop(), &line_.connection(), life, line_.timeout()));
  co_return v1::lease(state);
}

void lease_keeper::tie(lease_id id, const client::queue_place& place) {
  if (const auto found = leases_.find(id); found != leases_.end()) renewing_.spawn(check_lock(found->second, place));
}

coro::task<void> lease_keeper::check_lock(shared_life life, client::queue_place place) {
  for (;;) {
    const coro::duration pause = std::max<coro::duration>(life->interval(), retry_pause);
    co_await line_.loop().timers().sleep_for(pause);
    if (life->has_ended()) co_return;
    try {
      const auto now = co_await look_at_queue(&line_, &place);
      if (now != client::queue_place::standing::has_name) life->end();
    } catch (const v1::error&) { // during an outage, the lease's time decides
      continue;
    }
  }
}

void lease_keeper::forget(lease_id id) {
  if (const auto known = leases_.extract(id)) known.mapped()->end();
}

coro::task<std::int64_t> lease_keeper::revoke(v1::lease l) {
  const lease_id id(static_cast<std::uint64_t>(l.id()));
  if (leases_.contains(id)) leases_.at(id)->end(); // before the cluster can give its lock to another
  kv::command c = kv::revoke_lease{id};
  const client::client_answer answer = co_await line_.write(std::move(c));
  forget(id);
  co_return static_cast<std::int64_t>(expect<kv::reply>(answer.reply.body).revision.value());
}

void lease_keeper::release(lease_id id) {
  if (!leases_.contains(id)) return;
  forget(id);
  revoking_.spawn(try_to_revoke(id));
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
  const lease_id id(static_cast<std::uint64_t>(lease.id()));
  client::queue_place place(name, std::move(value), id);
  const client::client_answer entered = co_await write_leased(l, place.enter());
  place.entered(expect<kv::reply>(entered.reply.body).revision, std::nullopt);
  for (;;) {
    const standing now = co_await look_at_queue(l, &place);
    if (now == standing::lost || !lease.is_alive()) throw lease_has_ended();
    if (now == standing::blocked) throw v1::error(v1::errc::invalid, client::without_lease(place.before()));
    if (now == standing::has_name) {
      keeper->tie(id, place);
      co_return v1::lock{lease, place.key(), static_cast<std::int64_t>(place.created().value())};
    }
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
