#include "daemon/api/etcd/recipe.hpp"

#include "daemon/api/etcd/grpc_text.hpp"
#include "daemon/api/etcd/requests.hpp"
#include "daemon/kv/command.hpp"

#include "election.pb.h"
#include "health.pb.h"
#include "lock.pb.h"
#include "rpc.pb.h"

#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;
namespace election = v3electionpb;
namespace health = grpc::health::v1;

/// The time to live of a lease that the call creates itself, as in etcd.
constexpr std::int64_t own_ttl_s = 60;
constexpr auto look_at_health_every = std::chrono::seconds(1);
constexpr auto renew_every = std::chrono::seconds(own_ttl_s) / 3;
/// The memory that its watch takes.
constexpr std::size_t watch_bytes = 1024;
constexpr std::size_t joined_bytes_max = std::size_t{4} * 1024 * 1024;

/// etcd's own service returns the client's errors with this code.
grpc_status unknown(std::string_view text) {
  return {grpc_code::unknown, std::string(text)};
}

kv::compare created_at(std::string_view key, std::int64_t revision) {
  return {.key = key, .range_end = {}, .target = kv::compare_target::create, .number = revision, .value = {}};
}

/// The first key of a transaction's range.
std::optional<client::queue_place::named_key> key_in(const pb::TxnResponse& r, int response) {
  if (response >= r.responses_size() || r.responses(response).response_range().kvs_size() == 0) return std::nullopt;
  const auto& kv = r.responses(response).response_range().kvs(0);
  return client::queue_place::named_key{
      .key = kv.key(), .created = revision(static_cast<std::uint64_t>(kv.create_revision())), .value = kv.value()};
}

} // namespace

recipe::recipe(const parts& p, coro::time_point deadline)
    : service_(p.asks)
    , carrier_(p.by)
    , events_(p.events)
    , id_(p.id)
    , who_(p.who)
    , deadline_(deadline)
    , changed_(p.asks.loop()) {}

std::size_t recipe::bytes_of(std::size_t message_bytes) {
  return 4 * message_bytes + sizeof(recipe);
}

coro::task<void> recipe::run(std::shared_ptr<recipe> self, method what, std::string message) {
  const std::size_t held = bytes_of(message.size());
  auto serving = self->serve(what, std::move(message));
  co_await std::move(serving);
  self->end_watch();
  if (self->over()) self->take_back();
  if (self->failed_ && !self->cancelled_) {
    carrier& by = self->carrier_;
    by.end(self->id_, *self->failed_);
    by.said();
  }
  self->service_.leave_lasting_place(held);
}

void recipe::take(const staged& s) {
  switch (s.kind) {
  case staged_kind::end:
    return refused({s.code, std::string(reinterpret_cast<const char*>(s.content.data()), s.content.size())});
  case staged_kind::part: {
    pb::WatchResponse r;
    const auto content = s.content.subspan(prefix_bytes);
    if (!watch_ || !r.ParseFromArray(content.data(), static_cast<int>(content.size()))) return;
    // A refused watch has no id of its own.
    if (r.created() && r.canceled()) return refused({grpc_code::resource_exhausted, r.cancel_reason()});
    if (r.watch_id() < first_id_) return;
    watch_ended_ = watch_ended_ || r.canceled();
    if (r.events_size() != 0)
      changes_.emplace_back(reinterpret_cast<const char*>(s.content.data()), s.content.size());
    else
      watch_->left(s.content.size());
    return changed_.set();
  }
  default:
    answer_.emplace(reinterpret_cast<const char*>(s.content.data()), s.content.size());
    return changed_.set();
  }
}

void recipe::refused(const grpc_status& s) {
  if (!asks_health_) return fail(says_codes_ ? s : unknown(s.text));
  answer_.emplace();
  changed_.set();
}

void recipe::fail(const grpc_status& s) {
  if (!failed_) failed_ = s;
  changed_.set();
}

void recipe::cancel() {
  cancelled_ = true;
  changed_.set();
}

void recipe::look(coro::time_point now) {
  if (now >= deadline_) return fail({grpc_code::deadline_exceeded, "context deadline exceeded"});
  renewal_due_ = own_lease_ && now - renewed_ >= renew_every;
  changed_.set();
}

void recipe::write(const kv::command& c) {
  answer_.reset();
  service_.read_at(service_.loop().now());
  service_.write(static_cast<std::uint64_t>(id_), slot_of(method::step), service_.limits({}), who_, c);
  service_.submit();
}

void recipe::read(const kv::range_request& r) {
  answer_.reset();
  service_.read_at(service_.loop().now());
  service_.range(static_cast<std::uint64_t>(id_), slot_of(method::step, r.limit), service_.limits({}), who_,
                 {.request = r, .serializable = false});
  service_.submit();
}

coro::task<bool> recipe::answered() {
  while (!answer_ && !over()) co_await changed_.wait();
  co_return !over();
}

template <class Message>
bool recipe::parse(Message& m) {
  if (m.ParseFromArray(answer_->data() + prefix_bytes, static_cast<int>(answer_->size() - prefix_bytes))) return true;
  fail({grpc_code::internal, "grpc: error unmarshalling an answer"});
  return false;
}

void recipe::say(const google::protobuf::MessageLite& m) {
  std::string bytes(prefix_bytes + m.ByteSizeLong(), '\0');
  write_prefix(reinterpret_cast<std::byte*>(bytes.data()), bytes.size() - prefix_bytes);
  m.SerializeToArray(bytes.data() + prefix_bytes, static_cast<int>(bytes.size() - prefix_bytes));
  carrier_.answer(id_, std::as_bytes(std::span(bytes)));
  carrier_.said();
}

void recipe::finish(const google::protobuf::MessageLite& m) {
  has_key_ = false; // from now on the client deletes it
  say(m);
  carrier_.end(id_, {});
  carrier_.said();
}

void recipe::take_back() {
  if (!has_key_) return;
  service_.write_for_nobody(who_, kv::delete_range{.key = place_->key(), .range_end = {}});
}

coro::task<void> recipe::serve(method what, std::string message) {
  const auto with = [&](auto request, auto act) -> coro::task<void> {
    if (!request.ParseFromString(message)) {
      fail({grpc_code::internal, "grpc: error unmarshalling request"});
      co_return;
    }
    auto doing = (this->*act)(request);
    co_await std::move(doing);
  };
  auto doing = what == method::lock       ? with(v3lockpb::LockRequest(), &recipe::lock)
               : what == method::unlock   ? with(v3lockpb::UnlockRequest(), &recipe::unlock)
               : what == method::campaign ? with(election::CampaignRequest(), &recipe::campaign)
               : what == method::proclaim ? with(election::ProclaimRequest(), &recipe::proclaim)
               : what == method::resign   ? with(election::ResignRequest(), &recipe::resign)
               : what == method::leader   ? with(election::LeaderRequest(), &recipe::leader)
               : what == method::observe  ? with(election::LeaderRequest(), &recipe::observe)
               : what == method::snapshot ? with(pb::SnapshotRequest(), &recipe::copy_snapshot)
                                          : with(health::HealthCheckRequest(), &recipe::watch_health);
  co_await std::move(doing);
}

coro::task<bool> recipe::have_lease(std::int64_t asked) {
  lease_ = lease_id(static_cast<std::uint64_t>(asked));
  if (asked != 0) co_return true;
  write(kv::grant_lease{.id = {}, .ttl_s = own_ttl_s});
  const bool granted = co_await answered();
  pb::LeaseGrantResponse r;
  if (!granted || !parse(r)) co_return false;
  lease_ = lease_id(static_cast<std::uint64_t>(r.id()));
  own_lease_ = true;
  renewed_ = service_.loop().now();
  co_return true;
}

coro::task<bool> recipe::renew() {
  renewal_due_ = false;
  write(kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_});
  const bool renewed = co_await answered();
  pb::LeaseTimeToLiveResponse r;
  if (!renewed || !parse(r)) co_return false;
  renewed_ = service_.loop().now();
  if (r.ttl() < 0) fail(unknown("etcdserver: requested lease not found"));
  co_return !over();
}

/// Takes a place in the queue for the name.
coro::task<bool> recipe::stand(std::string name, std::string value) {
  place_.emplace(name, std::move(value), lease_);
  has_key_ = true; // even if the answer is lost
  write(place_->enter());
  const bool ran = co_await answered();
  pb::TxnResponse r;
  if (!ran || !parse(r)) co_return false;
  header_ = r.header().SerializeAsString();
  place_->entered(revision(static_cast<std::uint64_t>(r.header().revision())), key_in(r, 0));
  const auto value_now = place_->replace_value();
  if (!value_now) co_return true;
  write(*value_now);
  const bool replaced = co_await answered();
  co_return replaced;
}

/// Waits until the call has the name. `lost` is the error if the call's own key is deleted first.
coro::task<bool> recipe::wait_for_others(std::string lost) {
  for (bool first = true;; first = false) {
    write(place_->look());
    const bool looked = co_await answered();
    pb::TxnResponse r;
    if (!looked || !parse(r)) co_return false;
    if (!first) header_ = r.header().SerializeAsString();
    const std::int64_t at = r.header().revision();
    switch (place_->looked(revision(static_cast<std::uint64_t>(at)), key_in(r, 0), key_in(r, 1))) {
    case client::queue_place::standing::has_name:
      co_return true;
    case client::queue_place::standing::lost:
      has_key_ = false; // a key with this name now belongs to another call
      fail(unknown(lost));
      co_return false;
    case client::queue_place::standing::waits:
      break;
    }
    watch({{.key = place_->before(), .from = at + 1, .no_put = true},
           {.key = place_->key(), .from = at + 1, .no_put = true}});
    const bool happened = co_await changed();
    end_watch();
    if (!happened) co_return false;
  }
}

/// Waits for events, or for the end of the watch.
coro::task<bool> recipe::changed() {
  while (changes_.empty() && !watch_ended_ && !over()) {
    co_await changed_.wait();
    if (!renewal_due_ || over()) continue;
    const bool renewed = co_await renew();
    if (!renewed) co_return false;
  }
  co_return !over();
}

/// Waits until the client has read enough answers.
coro::task<bool> recipe::room() {
  while (!service_.may_ask() && !over()) co_await changed_.wait();
  co_return !over();
}

/// Waits at least so long. look() wakes it.
coro::task<bool> recipe::pause(coro::duration so_long) {
  const coro::time_point until = service_.loop().now() + so_long;
  while (!over() && service_.loop().now() < until) co_await changed_.wait();
  co_return !over();
}

void recipe::watch(std::initializer_list<interest> all) {
  changes_.clear();
  watch_ended_ = false;
  const auto place = service_.hold_place(static_cast<std::uint64_t>(id_), watch_bytes);
  if (!place) return;
  watch_ = std::make_shared<watch_stream>(
      service_, id_, *place, events_,
      watch_stream::options{.number = static_cast<unsigned>(id_), .joined_bytes_max = joined_bytes_max, .by = who_});
  first_id_ = next_id_;
  std::vector<watch_create> creates;
  for (const interest& w : all)
    creates.push_back({.key = std::string(w.key),
                       .range_end = std::string(w.end),
                       .start_revision = w.from,
                       .id = next_id_++,
                       .no_put = w.no_put,
                       .no_delete = w.no_delete});
  service_.node().call([stream = watch_, creates = std::move(creates)](node::group&) {
    stream->begin();
    for (const watch_create& c : creates) stream->create(c);
  });
}

void recipe::end_watch() {
  if (auto stream = std::exchange(watch_, nullptr)) stream->close();
}

coro::task<void> recipe::lock(const v3lockpb::LockRequest& r) {
  const bool has_lease = co_await have_lease(r.lease());
  if (!has_lease) co_return;
  const bool stands = co_await stand(r.name(), {});
  if (!stands) co_return;
  const bool holds = co_await wait_for_others("mutex: session is expired");
  if (!holds) co_return;
  v3lockpb::LockResponse answer;
  answer.mutable_header()->ParseFromString(header_);
  answer.set_key(place_->key());
  finish(answer);
}

coro::task<void> recipe::unlock(const v3lockpb::UnlockRequest& r) {
  write(kv::delete_range{.key = r.key(), .range_end = {}});
  const bool done = co_await answered();
  pb::DeleteRangeResponse ran;
  if (!done || !parse(ran)) co_return;
  v3lockpb::UnlockResponse answer;
  *answer.mutable_header() = ran.header();
  finish(answer);
}

coro::task<void> recipe::campaign(const election::CampaignRequest& r) {
  const bool has_lease = co_await have_lease(r.lease());
  if (!has_lease) co_return;
  const bool stands = co_await stand(r.name(), r.value());
  if (!stands) co_return;
  const bool leads = co_await wait_for_others("election: not leader");
  if (!leads) co_return;
  election::CampaignResponse answer;
  answer.mutable_header()->ParseFromString(header_);
  election::LeaderKey& leader = *answer.mutable_leader();
  leader.set_name(r.name());
  leader.set_key(place_->key());
  leader.set_rev(static_cast<std::int64_t>(place_->created().value()));
  leader.set_lease(static_cast<std::int64_t>(lease_.value()));
  finish(answer);
}

coro::task<void> recipe::proclaim(const election::ProclaimRequest& r) {
  if (!r.has_leader()) co_return fail(unknown("\"leader\" field must be provided"));
  const auto lease = lease_id(static_cast<std::uint64_t>(r.leader().lease()));
  kv::txn t;
  t.compares.push_back(created_at(r.leader().key(), r.leader().rev()));
  t.success.push_back({kv::put{.key = r.leader().key(), .value = r.value(), .lease = lease}});
  write(kv::command(std::move(t)));
  const bool done = co_await answered();
  pb::TxnResponse ran;
  if (!done || !parse(ran)) co_return;
  if (!ran.succeeded()) co_return fail(unknown("election: not leader"));
  election::ProclaimResponse answer;
  *answer.mutable_header() = ran.header();
  finish(answer);
}

coro::task<void> recipe::resign(const election::ResignRequest& r) {
  if (!r.has_leader()) co_return fail(unknown("\"leader\" field must be provided"));
  kv::txn t;
  t.compares.push_back(created_at(r.leader().key(), r.leader().rev()));
  t.success.push_back({kv::delete_range{.key = r.leader().key(), .range_end = {}}});
  write(kv::command(std::move(t)));
  const bool done = co_await answered();
  pb::TxnResponse ran;
  if (!done || !parse(ran)) co_return;
  election::ResignResponse answer;
  *answer.mutable_header() = ran.header();
  finish(answer);
}

coro::task<void> recipe::leader(const election::LeaderRequest& r) {
  const client::name_queue all(r.name());
  read(all.holder());
  const bool done = co_await answered();
  pb::RangeResponse found;
  if (!done || !parse(found)) co_return;
  if (found.kvs_size() == 0) co_return fail(unknown("election: no leader"));
  election::LeaderResponse answer;
  *answer.mutable_header() = found.header();
  *answer.mutable_kv() = found.kvs(0);
  finish(answer);
}

/// Sends the current leader, and then each new leader and each value that a leader proclaims.
coro::task<void> recipe::observe(const election::LeaderRequest& r) {
  const client::name_queue all(r.name());
  while (!over()) {
    read(all.holder());
    const bool done = co_await answered();
    pb::RangeResponse found;
    if (!done || !parse(found)) co_return;
    const std::int64_t from = found.header().revision() + 1;
    const bool leads = found.kvs_size() != 0;
    if (leads) {
      election::LeaderResponse answer;
      *answer.mutable_header() = found.header();
      *answer.mutable_kv() = found.kvs(0);
      say(answer);
      watch({{.key = found.kvs(0).key(), .from = from}});
    } else {
      watch({{.key = all.prefix(), .end = all.end(), .from = from, .no_delete = true}});
    }
    for (bool same = true; same && !over();) {
      const bool happened = co_await changed();
      const bool goes_on = happened && co_await room();
      if (!goes_on || changes_.empty() || !leads) break;
      pb::WatchResponse now;
      const std::string& bytes = changes_.front();
      if (!now.ParseFromArray(bytes.data() + prefix_bytes, static_cast<int>(bytes.size() - prefix_bytes))) break;
      watch_->left(bytes.size());
      changes_.pop_front();
      for (const auto& event : now.events()) {
        same = same && event.type() == mvccpb::Event::PUT;
        if (!same) break;
        election::LeaderResponse answer;
        *answer.mutable_header() = now.header();
        *answer.mutable_kv() = event.kv();
        say(answer);
      }
    }
    end_watch();
  }
}

void recipe::say_health(int status) {
  health::HealthCheckResponse answer;
  answer.set_status(static_cast<health::HealthCheckResponse::ServingStatus>(status));
  say(answer);
}

/// Sends the current health, and then each change.
coro::task<void> recipe::watch_health(const health::HealthCheckRequest& r) {
  int last = health::HealthCheckResponse::UNKNOWN;
  asks_health_ = true;
  while (!over()) {
    int now = health::HealthCheckResponse::SERVICE_UNKNOWN;
    if (r.service().empty() && !service_.node().leader().known()) {
      now = health::HealthCheckResponse::NOT_SERVING;
    } else if (r.service().empty()) {
      answer_.reset();
      service_.read_at(service_.loop().now());
      service_.range(static_cast<std::uint64_t>(id_), slot_of(method::step), service_.limits(look_at_health_every),
                     who_, health_read(), true);
      service_.submit();
      const bool said = co_await answered();
      if (!said) co_return;
      now = answer_->empty() ? health::HealthCheckResponse::NOT_SERVING : health::HealthCheckResponse::SERVING;
    }
    if (now != last) say_health(now);
    last = now;
    const bool goes_on = co_await pause(look_at_health_every);
    if (!goes_on) co_return;
  }
}

} // namespace quorumd::api::etcd
