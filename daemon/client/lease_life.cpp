#include "daemon/client/lease_life.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::client {

coro::duration uptime() {
  return std::chrono::microseconds(coro::steady_clock().boot_us());
}

void lease_life::confirm(coro::duration asked, std::chrono::seconds ttl) {
  const coro::duration bounded = std::clamp<std::chrono::seconds>(ttl, {}, std::chrono::years(1));
  ttl_ = bounded;
  good_until_ = asked + bounded;
}

coro::duration lease_life::interval() const {
  return std::min<coro::duration>(ttl() / 3, std::chrono::minutes(1));
}

coro::duration lease_life::pause() const {
  const std::chrono::milliseconds after_failure(left().count() > 0 ? 100 : 500);
  return std::max<coro::duration>(due_in(), after_failure);
}

coro::duration lease_life::attempt_limit(coro::duration timeout) const {
  const coro::duration rest = left();
  if (rest.count() <= 0) return timeout;
  return std::min(timeout, std::max<coro::duration>(rest / 2, std::chrono::seconds(1)));
}

coro::task<boost::system::result<std::int64_t, call_error>> renew(coro::loop* l, client* c, lease_life* life,
                                                                  coro::duration timeout) {
  const coro::duration asked = uptime();
  const coro::time_point deadline = l->now() + life->attempt_limit(timeout);
  client_body body = kv::command(kv::lease_question{.what = kv::lease_question::kind::renew, .id = life->id()});
  const call_result answer = co_await c->call(std::move(body), deadline, client::repeat::idempotent);
  if (answer.has_error()) co_return answer.error();
  const auto* reply = std::get_if<kv::reply>(&answer->reply.body);
  const auto* lease = reply == nullptr ? nullptr : std::get_if<kv::lease_answer>(&reply->body);
  if (lease == nullptr)
    co_return call_error(request_errc::invalid, c->endpoint(), "the server sent an answer of the wrong kind");
  if (lease->ttl_s < 0)
    life->end();
  else
    life->confirm(asked, std::chrono::seconds(lease->ttl_s));
  co_return lease->ttl_s;
}

} // namespace quorumd::client
