#include "daemon/replication/link/mode_key.hpp"

#include "daemon/marks/mark.hpp"

#include <format>

namespace quorumd::link {

mode_key::mode_key(cluster_end& target, const cluster_end& line, std::string_view prefix, coro::duration check_every)
    : target_(target)
    , line_(line)
    , key_(mode_key_of(prefix))
    , check_every_(check_every) {}

coro::task<void> mode_key::keep_lease() {
  if (lease_) {
    client::client_body renewal =
        kv::command(kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_});
    const client::client_answer renewed =
        co_await target_.ask(std::move(renewal), std::format("renew the lease of {}", key_));
    if (target_.expect<kv::lease_answer>(target_.expect<kv::reply>(renewed.reply.body).body).ttl_s > 0) co_return;
  }
  // A check and the step after it take up to eight round trips.
  const auto ttl = std::chrono::ceil<std::chrono::seconds>(3 * std::max(check_every_, 8 * line_.round_trip()));
  client::client_body grant = kv::command(kv::grant_lease{.id = {}, .ttl_s = ttl.count()});
  const client::client_answer granted =
      co_await target_.ask(std::move(grant), std::format("grant a lease for {}", key_));
  lease_ = target_.expect<kv::grant_lease_reply>(target_.expect<kv::reply>(granted.reply.body).body).id;
}

coro::task<void> mode_key::show(client::link_mode mode) {
  if (mode == client::link_mode::cut_off) {
    if (!lease_) co_return;
    client::client_body end = kv::command(kv::revoke_lease{std::exchange(lease_, {})});
    const client::call_result ended = co_await target_.wait_for(std::move(end), {});
    (void)ended; // if this fails, the lease has ended or will end by itself
    co_return;
  }
  try {
    co_await keep_lease();
    co_await correct(mode);
  } catch (const trouble& t) {
    if (!t.is_refusal) throw;
    lease_ = {};
  }
}

coro::task<void> mode_key::correct(client::link_mode mode) {
  const std::string_view value = client::name_of(mode);
  const page shown = co_await target_.get(key_); // an earlier leader's link may have written it late
  const kv::key_values& found = shown.keys().kvs;
  if (!found.empty() && found.front().value == value && found.front().lease == lease_) co_return;
  client::client_body put = kv::command(kv::put{.key = key_, .value = value, .lease = lease_});
  co_await target_.ask(std::move(put), std::format("write {}", key_));
}

} // namespace quorumd::link
