#include "daemon/api/etcd/calls/multi_step_call.hpp"
#include "daemon/api/etcd/services/contender.hpp"
#include "daemon/api/etcd/services/key_watch.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/client/queue_place.hpp"
#include "daemon/kv/command.hpp"
#include "election.pb.h"
#include "lock.pb.h"
#include "rpc.pb.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;
namespace election = v3electionpb;

/// A call of Lock or Election with one step.
template <class Request>
class one_step_call final : public multi_step_call {
 public:
  using coroutine = coro::task<void> (*)(call_steps&, const Request&);
  one_step_call(const call_request& r, coroutine step)
      : multi_step_call(r)
      , step_(step) {}

 private:
  coro::task<void> serve(std::string message) override {
    Request r;
    if (parse(message, r)) co_await step_(steps(), r);
  }
  void refused(const grpc_status& s) override { fail(concurrency_error(s.text)); }

  const coroutine step_;
};

/// Lock or Campaign, which waits in the queue for a name.
template <class Request>
class queueing_call final : public multi_step_call {
 public:
  using coroutine = coro::task<void> (*)(call_steps&, contender&, const Request&);
  queueing_call(const call_request& r, coroutine acquire)
      : multi_step_call(r)
      , acquire_(acquire)
      , watch_(steps(), r.context().events)
      , contender_(steps(), watch_) {}

  void tick(coro::time_point now) override {
    contender_.tick(now);
    multi_step_call::tick(now);
  }

 private:
  coro::task<void> serve(std::string message) override {
    Request r;
    if (parse(message, r)) co_await acquire_(steps(), contender_, r);
  }
  void refused(const grpc_status& s) override { fail(concurrency_error(s.text)); }
  void take_watch_response(const staged& s) override { watch_.take(s); }
  void capacity_freed() override { watch_.capacity_freed(); }

  const coroutine acquire_;
  key_watch watch_;
  contender contender_;
};

/// The response of a call that has nothing but the header of its step.
template <class Response>
Response with_header(const pb::ResponseHeader& h) {
  Response r;
  *r.mutable_header() = h;
  return r;
}

coro::task<void> acquire_lock(call_steps& steps, contender& c, const v3lockpb::LockRequest& r) {
  const bool holds = co_await c.acquire(r.name(), {}, r.lease(), "mutex: session is expired");
  if (!holds) co_return;
  v3lockpb::LockResponse answer;
  answer.mutable_header()->ParseFromString(c.header());
  answer.set_key(c.place().key());
  steps.finish(answer);
}

coro::task<void> release_lock(call_steps& steps, const v3lockpb::UnlockRequest& r) {
  steps.write(kv::delete_range{.key = r.key(), .range_end = {}});
  pb::DeleteRangeResponse ran;
  const bool done = co_await steps.answered(ran);
  if (done) steps.finish(with_header<v3lockpb::UnlockResponse>(ran.header()));
}

coro::task<void> campaign(call_steps& steps, contender& c, const election::CampaignRequest& r) {
  const bool leads = co_await c.acquire(r.name(), r.value(), r.lease(), "election: not leader");
  if (!leads) co_return;
  election::CampaignResponse answer;
  answer.mutable_header()->ParseFromString(c.header());
  election::LeaderKey& leader = *answer.mutable_leader();
  leader.set_name(r.name());
  leader.set_key(c.place().key());
  leader.set_rev(static_cast<std::int64_t>(c.place().created().value()));
  leader.set_lease(static_cast<std::int64_t>(c.lease().value()));
  steps.finish(answer);
}

/// A transaction that runs the operation only while the leader's key exists.
template <class Operation>
kv::command while_leading(const election::LeaderKey& leader, const Operation& operation) {
  kv::txn t;
  t.compares.push_back({.key = leader.key(),
                        .range_end = {},
                        .target = kv::compare_target::create,
                        .number = leader.rev(),
                        .value = {}});
  t.success.push_back({operation});
  return kv::command(std::move(t));
}

grpc_status leader_field_missing() {
  return concurrency_error("\"leader\" field must be provided");
}

coro::task<void> proclaim(call_steps& steps, const election::ProclaimRequest& r) {
  if (!r.has_leader()) co_return steps.fail(leader_field_missing());
  const auto lease = lease_id(static_cast<std::uint64_t>(r.leader().lease()));
  steps.write(while_leading(
      r.leader(), kv::put{.key = r.leader().key(), .value = r.value(), .lease = lease, .ignore_lease = !lease}));
  pb::TxnResponse ran;
  const bool done = co_await steps.answered(ran);
  if (!done) co_return;
  if (!ran.succeeded()) co_return steps.fail(concurrency_error("election: not leader"));
  steps.finish(with_header<election::ProclaimResponse>(ran.header()));
}

coro::task<void> resign(call_steps& steps, const election::ResignRequest& r) {
  if (!r.has_leader()) co_return steps.fail(leader_field_missing());
  steps.write(while_leading(r.leader(), kv::delete_range{.key = r.leader().key(), .range_end = {}}));
  pb::TxnResponse ran;
  const bool done = co_await steps.answered(ran);
  if (done) steps.finish(with_header<election::ResignResponse>(ran.header()));
}

election::LeaderResponse leader_response(const pb::ResponseHeader& h, const mvccpb::KeyValue& leader) {
  auto r = with_header<election::LeaderResponse>(h);
  *r.mutable_kv() = leader;
  return r;
}

coro::task<void> find_leader(call_steps& steps, const election::LeaderRequest& r) {
  const client::name_queue all(r.name());
  steps.read(all.holder());
  pb::RangeResponse found;
  const bool done = co_await steps.answered(found);
  if (!done) co_return;
  if (found.kvs_size() == 0) co_return steps.fail(concurrency_error("election: no leader"));
  steps.finish(leader_response(found.header(), found.kvs(0)));
}

/// Sends the current leader, and then each new leader and each value that a leader proclaims.
class observe_call final : public multi_step_call {
 public:
  explicit observe_call(const call_request& r)
      : multi_step_call(r)
      , watch_(steps(), r.context().events) {}

 private:
  coro::task<void> serve(std::string message) override {
    election::LeaderRequest r;
    if (!parse(message, r)) co_return;
    const client::name_queue all(r.name());
    while (!steps().over()) {
      steps().read(all.holder());
      pb::RangeResponse found;
      const bool done = co_await steps().answered(found);
      if (!done) co_return;
      const std::int64_t from = found.header().revision() + 1;
      if (found.kvs_size() != 0) {
        steps().send(leader_response(found.header(), found.kvs(0)));
        watch_.start({{.key = found.kvs(0).key(), .from = from}});
        co_await follow_leader();
      } else {
        watch_.start({{.key = all.prefix(), .end = all.end(), .from = from, .no_delete = true}});
        co_await news();
      }
      watch_.stop();
    }
  }
  void refused(const grpc_status& s) override { fail(concurrency_error(s.text)); }
  void take_watch_response(const staged& s) override { watch_.take(s); }
  void capacity_freed() override { watch_.capacity_freed(); }

  /// Waits for news of the watch, and then for room to send it. False: the call is over.
  coro::task<bool> news() {
    while (!watch_.has_news() && !steps().over()) co_await steps().woken();
    const bool has_room = co_await steps().drained();
    co_return has_room;
  }

  /// Sends the leader's values until its key is deleted, or the watch ends.
  coro::task<void> follow_leader() {
    for (;;) {
      const bool happened = co_await news();
      pb::WatchResponse changes;
      if (!happened || !watch_.next(changes)) co_return;
      for (const mvccpb::Event& event : changes.events()) {
        if (event.type() != mvccpb::Event::PUT) co_return;
        steps().send(leader_response(changes.header(), event.kv()));
      }
    }
  }

  key_watch watch_;
};

template <class Request>
void start_call(const call_request& r, coro::task<void> (*step)(call_steps&, const Request&)) {
  multi_step_call::start(r, std::make_shared<one_step_call<Request>>(r, step));
}

template <class Request>
void start_call(const call_request& r, coro::task<void> (*acquire)(call_steps&, contender&, const Request&)) {
  multi_step_call::start(r, std::make_shared<queueing_call<Request>>(r, acquire));
}

} // namespace

void serve_lock(const call_request& r) {
  return r.head().what == method::lock ? start_call(r, acquire_lock) : start_call(r, release_lock);
}

void serve_election(const call_request& r) {
  switch (r.head().what) {
  case method::campaign:
    return start_call(r, campaign);
  case method::proclaim:
    return start_call(r, proclaim);
  case method::resign:
    return start_call(r, resign);
  case method::leader:
    return start_call(r, find_leader);
  default:
    return multi_step_call::start(r, std::make_shared<observe_call>(r));
  }
}

} // namespace quorumd::api::etcd
