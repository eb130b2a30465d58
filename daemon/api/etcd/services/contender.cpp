#include "daemon/api/etcd/services/contender.hpp"

#include "daemon/kv/command.hpp"

#include "rpc.pb.h"

#include <chrono>
#include <utility>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

/// The time to live of a lease that the call creates itself, as in etcd.
constexpr std::int64_t own_ttl_s = 60;
constexpr auto renew_every = std::chrono::seconds(own_ttl_s) / 3;

/// The first key of a transaction's range.
std::optional<client::queue_place::named_key> key_in(const pb::TxnResponse& r, int response) {
  if (response >= r.responses_size() || r.responses(response).response_range().kvs_size() == 0) return std::nullopt;
  const auto& kv = r.responses(response).response_range().kvs(0);
  return client::queue_place::named_key{.key = kv.key(),
                                        .created = revision(static_cast<std::uint64_t>(kv.create_revision())),
                                        .value = kv.value(),
                                        .lease = lease_id(static_cast<std::uint64_t>(kv.lease()))};
}

} // namespace

coro::task<bool> contender::acquire(std::string name, std::string value, std::int64_t lease, std::string lost) {
  lease_ = lease_id(static_cast<std::uint64_t>(lease));
  if (lease == 0) {
    const bool granted = co_await grant_lease();
    if (!granted) co_return false;
  }
  place_.emplace(name, std::move(value), lease_);
  const bool entered = co_await enter();
  outcome result = outcome::call_over;
  if (entered) result = co_await wait_for_others();
  // A key with the name of a lost one belongs to another call, and must stay.
  if (result == outcome::key_lost) steps_.fail(concurrency_error(lost));
  // The key may exist even if enter() got no answer.
  if (result == outcome::call_over)
    steps_.the_service().write_for_nobody(steps_.caller(), kv::delete_range{.key = place_->key(), .range_end = {}});
  co_return result == outcome::has_name;
}

void contender::tick(coro::time_point now) {
  renewal_due_ = renewed_ && now - *renewed_ >= renew_every;
}

coro::task<bool> contender::grant_lease() {
  steps_.write(kv::grant_lease{.id = {}, .ttl_s = own_ttl_s});
  pb::LeaseGrantResponse r;
  const bool granted = co_await steps_.answered(r);
  if (!granted) co_return false;
  lease_ = lease_id(static_cast<std::uint64_t>(r.id()));
  renewed_ = steps_.the_service().loop().now();
  co_return true;
}

coro::task<bool> contender::renew_lease() {
  renewal_due_ = false;
  steps_.write(kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_});
  pb::LeaseTimeToLiveResponse r;
  const bool renewed = co_await steps_.answered(r);
  if (!renewed) co_return false;
  renewed_ = steps_.the_service().loop().now();
  if (r.ttl() < 0) steps_.fail(concurrency_error("etcdserver: requested lease not found"));
  co_return !steps_.over();
}

/// Takes a place in the queue.
coro::task<bool> contender::enter() {
  steps_.write(place_->enter());
  pb::TxnResponse r;
  const bool ran = co_await steps_.answered(r);
  if (!ran) co_return false;
  header_ = r.header().SerializeAsString();
  place_->entered(revision(static_cast<std::uint64_t>(r.header().revision())), key_in(r, 0));
  const auto value_now = place_->replace_value();
  if (!value_now) co_return true;
  steps_.write(*value_now);
  const bool replaced = co_await steps_.answered();
  co_return replaced;
}

coro::task<contender::outcome> contender::wait_for_others() {
  for (;;) {
    steps_.write(place_->look());
    pb::TxnResponse r;
    const bool looked = co_await steps_.answered(r);
    if (!looked) co_return outcome::call_over;
    header_ = r.header().SerializeAsString();
    const std::int64_t at = r.header().revision();
    switch (place_->looked(revision(static_cast<std::uint64_t>(at)), key_in(r, 0), key_in(r, 1))) {
    case client::queue_place::standing::has_name:
      co_return outcome::has_name;
    case client::queue_place::standing::lost:
      co_return outcome::key_lost;
    case client::queue_place::standing::blocked:
      steps_.fail(concurrency_error(client::without_lease(place_->before())));
      co_return outcome::call_over;
    case client::queue_place::standing::waits:
      break;
    }
    watch_.start({{.key = place_->before(), .from = at + 1, .no_put = true},
                  {.key = place_->key(), .from = at + 1, .no_put = true}});
    const bool happened = co_await changed();
    watch_.stop();
    if (!happened) co_return outcome::call_over;
  }
}

/// Waits for news of the watch, and renews the lease meanwhile.
coro::task<bool> contender::changed() {
  while (!watch_.has_news() && !steps_.over()) {
    co_await steps_.woken();
    if (!renewal_due_ || steps_.over()) continue;
    const bool renewed = co_await renew_lease();
    if (!renewed) co_return false;
  }
  co_return !steps_.over();
}

} // namespace quorumd::api::etcd
