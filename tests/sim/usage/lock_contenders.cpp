#include "tests/sim/usage/lock_contenders.hpp"

#include "lock.pb.h"
#include "rpc.pb.h"

#include <string>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace pb = etcdserverpb;

lock_contenders::lock_contenders(client_host& h)
    : host_(h)
    , cluster_(h.nodes())
    , leases_(cluster_.changes().leases())
    , random_(h.clock().random().fork(3200))
    , skew_(cluster_.the_plan().charter ? cluster_.the_plan().charter->skew + 1ms : 0ms)
    , ttl_(std::chrono::ceil<std::chrono::seconds>(call_timeout(cluster_.the_plan()) + skew_)) {}

void lock_contenders::start(coro::time_point until) {
  for (std::uint64_t n = random_.between(2, 4); n != 0; --n) host_.spawn([&] { return contend(until, 0); });
}

void lock_contenders::finish() {
  host_.spawn([this] { return contend({}, cluster_.counts()[counter::lock_holders] + 1); });
  if (!host_.finish("the wait for a lock that nobody uses")) return;
  const coro::duration most = 3 * ttl_ + 5s + cluster_.the_plan().view_changes_most();
  for (std::uint64_t lease = first_lease; lease != next_lease_; ++lease)
    if (!host_.until([&] { return !leases_.stands(lease); }, most))
      return host_.complain("a lock", "the abandoned lease " + std::to_string(lease) + " does not end");
}

coro::task<void> lock_contenders::contend(coro::time_point until, std::uint64_t holders) {
  while (host_.clock().now() < until || cluster_.counts()[counter::lock_holders] < holders) {
    co_await attempt();
    co_await host_.loop().timers().sleep_for(random_.between(1ms, cluster_.the_plan().trouble / 30));
  }
}

coro::task<void> lock_contenders::attempt() {
  const node_id member = draw_running(cluster_, random_);
  channel by(host_, channel::to_default(cluster_, member));
  claim own{next_lease_++, host_.clock().now() + ttl_ - skew_};
  leases_.asked(own.lease, ttl_, host_.clock().now());
  pb::LeaseGrantRequest grant;
  grant.set_id(static_cast<std::int64_t>(own.lease));
  grant.set_ttl(ttl_.count());
  pb::LeaseGrantResponse granted;
  bool has_lease = co_await by.call(etcd_method::lease_grant, grant, granted);
  if (!has_lease) co_return;

  v3lockpb::LockRequest request;
  request.set_name("mutex");
  request.set_lease(grant.id());
  v3lockpb::LockResponse locked;
  const std::uint64_t call = by.begin(etcd_method::lock, request);
  for (;;) {
    const bool has_lock = co_await by.next(call, locked, coro::duration(ttl_) / 4);
    if (has_lock) break;
    if (by.has_ended(call) || !has_lease) co_return;
    has_lease = co_await renew(by, own);
  }
  acquired(own, locked.header().revision());
  while (random_.coin()) {
    co_await host_.loop().timers().sleep_for(random_.between(1ms, coro::duration(ttl_) / 8));
    co_await renew(by, own);
    if (holder_.lease == own.lease) holder_ = own;
  }
  co_await leave(own, locked.key(), member);
}

coro::task<bool> lock_contenders::renew(channel& by, claim& c) {
  const coro::time_point asked = host_.clock().now();
  const plan& p = cluster_.the_plan();
  leases_.renewing(c.lease, asked + call_timeout(p) + p.port.session.timeout_default + p.view_changes_most());
  pb::LeaseKeepAliveRequest request;
  request.set_id(static_cast<std::int64_t>(c.lease));
  pb::LeaseKeepAliveResponse response;
  const bool is_answered = co_await by.call(etcd_method::lease_keep_alive, request, response);
  if (!is_answered || response.ttl() <= 0) co_return false;
  host_.complain("a lock", leases_.renewed(c.lease, asked));
  c.safe_until = asked + ttl_ - skew_;
  co_return true;
}

void lock_contenders::acquired(const claim& c, std::int64_t at) {
  // The leader's clock may be ahead of virtual time. The lease checker has judged each expiry by that clock.
  const auto is_valid = [this](const claim& of) {
    return host_.clock().now() < of.safe_until && leases_.stands(of.lease);
  };
  if (!is_valid(c)) return; // the answer came too late to rely on it
  const std::string who = "the lock's holder with lease " + std::to_string(c.lease);
  if (is_valid(holder_)) host_.complain(who, "lease " + std::to_string(holder_.lease) + " holds it too");
  if (at <= fence_) host_.complain(who, "its revision is not above " + std::to_string(fence_));
  holder_ = c;
  fence_ = at;
  ++cluster_.counts()[counter::lock_holders];
}

coro::task<void> lock_contenders::leave(claim c, std::string key, node_id member) {
  if (random_.below(6) == 0) co_return;
  if (holder_.lease == c.lease) holder_ = {};
  if (!cluster_.the_plan().charter) member = draw_running(cluster_, random_); // otherwise it owns the lease
  channel by(host_, channel::to_default(cluster_, member));
  if (random_.coin()) {
    v3lockpb::UnlockRequest request;
    request.set_key(key);
    v3lockpb::UnlockResponse response;
    co_await by.call(etcd_method::unlock, request, response);
    co_return;
  }
  cluster_.changes().revocation_asked(c.lease);
  pb::LeaseRevokeRequest request;
  request.set_id(static_cast<std::int64_t>(c.lease));
  pb::LeaseRevokeResponse response;
  co_await by.call(etcd_method::lease_revoke, request, response);
}

} // namespace quorumd::sim
