#include "daemon/client/lock_waiter.hpp"

#include "daemon/client/context.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::client {
namespace {

/// A waiter watches only the key before its own. So it looks again after this time, in case its own key is gone.
constexpr std::chrono::seconds look_every{10};

} // namespace

lock_waiter::lock_waiter(const access& a, std::string_view name, std::string value, std::shared_ptr<lease_life> life)
    : cluster_(a)
    , place_(name, std::move(value), life->id())
    , life_(std::move(life)) {}

lock_waiter::lock_waiter(const lock_waiter& other, client& c)
    : cluster_{other.cluster_.loop, other.cluster_.detector, c, c, other.cluster_.timeout, other.cluster_.hold_max}
    , place_(other.place_)
    , life_(other.life_)
    , looked_at_(other.looked_at_) {}

coro::time_point lock_waiter::deadline(const limits& l) const {
  const coro::time_point now = cluster_.loop.now();
  const coro::time_point usual = now + cluster_.timeout;
  return std::min(usual, std::clamp(l.until, now, usual) + std::min(l.overtime, cluster_.timeout));
}

std::uint64_t lock_waiter::connections() const {
  return cluster_.calls.counters().connections + cluster_.watches.counters().connections;
}

coro::task<call_result> lock_waiter::ask(client& c, client_body body, const limits& l) const {
  return cluster_.detector.call(&c, std::move(body), deadline(l));
}

/// Succeeds only with the reply to a transaction.
coro::task<call_result> lock_waiter::run(kv::command txn, limits l) {
  call_result answer = co_await ask(cluster_.calls, std::move(txn), l);
  if (!answer) co_return answer;
  const auto* reply = std::get_if<kv::reply>(&answer->reply.body);
  const auto* ran = reply == nullptr ? nullptr : std::get_if<kv::txn_reply>(&reply->body);
  if (ran == nullptr || ran->responses.empty()) co_return unexpected_answer(cluster_.calls);
  co_return answer;
}

coro::task<lock_waiter::result<void>> lock_waiter::enter() {
  const call_result answer = co_await run(place_.enter(), {});
  if (!answer) co_return answer.error();
  const auto& reply = std::get<kv::reply>(answer->reply.body);
  place_.entered(reply.revision, first_key(std::get<kv::txn_reply>(reply.body), 0));
  co_return result<void>();
}

coro::task<lock_waiter::result<lock_waiter::standing>> lock_waiter::look(limits l) {
  const call_result answer = co_await run(place_.look(), l);
  if (!answer) co_return answer.error();
  const auto& reply = std::get<kv::reply>(answer->reply.body);
  const auto& found = std::get<kv::txn_reply>(reply.body);
  looked_at_ = reply.revision;
  looked_on_ = connections();
  const standing now = place_.looked(reply.revision, first_key(found, 0), first_key(found, 1));
  if (now == standing::lost) life_->end();
  co_return life_->has_ended() ? standing::lost : now;
}

coro::task<lock_waiter::result<lock_waiter::standing>> lock_waiter::wait(limits l) {
  while (!l.is_interrupted()) {
    // A client that only waits does no harm, so a late renewal may still save it.
    if (life_->has_ended() || life_->left() < -cluster_.timeout) co_return standing::lost;
    result<standing> now = co_await look(l);
    if (!now || (*now != standing::waits && (*now != standing::blocked || !l.waits_if_blocked))) co_return now;
    waited_at_ = looked_at_;
    if (cluster_.loop.now() >= l.until) break;
    const auto until = std::min<coro::time_point>(l.until, cluster_.loop.now() + look_every);
    const result<void> watched = co_await await_change(place_.before(), until, l);
    if (!watched) co_return watched.error();
  }
  co_return standing::waits;
}

/// Waits until the key has changed since the last look, or another look is needed for another reason.
coro::task<lock_waiter::result<void>> lock_waiter::await_change(std::string key, coro::time_point until, limits l) {
  kv::change_place next{looked_at_.next()};
  while (!l.is_interrupted() && !life_->has_ended() && !has_reconnected()) {
    const coro::duration hold = std::min(cluster_.hold_max, until - cluster_.loop.now());
    if (hold.count() <= 0) break;
    client_body body = watch_request{
        .key = key, .range_end = {}, .start = next, .wait = std::chrono::ceil<std::chrono::milliseconds>(hold)};
    const call_result answer = co_await ask(cluster_.watches, std::move(body), l);
    if (!answer && answer.error().store().code() == kv::errc::compacted) break;
    if (!answer) co_return answer.error();
    const auto* changes = std::get_if<watch_reply>(&answer->reply.body);
    if (changes == nullptr) co_return unexpected_answer(cluster_.watches);
    if (key == place_.key() && std::ranges::any_of(changes->events, &kv::event::deletion)) life_->end();
    if (!changes->events.empty()) break;
    next = changes->next;
    // A member that is cut off sees no changes. A renewal or a linearizable read makes the client leave it.
    if (&cluster_.watches == &cluster_.calls) continue;
    const call_result probed = co_await ask(cluster_.watches, revision_probe(key, {}), l);
    if (!probed) co_return probed.error();
  }
  co_return result<void>();
}

coro::task<void> lock_waiter::guard(lock_waiter holder, detection how) {
  for (;;) {
    if (how == detection::watch) {
      const result<void> watched = co_await holder.await_change(holder.place_.key(), coro::time_point::max(), {});
      if (!watched) co_await holder.cluster_.loop.timers().sleep_for(retry_pause);
    } else {
      const auto pause = std::max<coro::duration>(holder.life_->interval(), retry_pause);
      co_await holder.cluster_.loop.timers().sleep_for(pause);
    }
    if (holder.life_->has_ended()) co_return;
    const result<standing> now = co_await holder.look({});
    if (!now) // during an outage, the lease's time decides
      co_await holder.cluster_.loop.timers().sleep_for(retry_pause);
    else if (*now != standing::has_name)
      holder.life_->end();
  }
}

} // namespace quorumd::client
