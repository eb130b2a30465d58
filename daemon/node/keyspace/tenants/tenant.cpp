#include "daemon/node/keyspace/tenants/tenant.hpp"

#include "daemon/kv/version.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {

/// To its clients, each keyspace is a cluster of its own.
wire::local_identity identity_in(const keyspace_host* host, kv::keyspace_id id) {
  if (host == nullptr) return {};
  wire::local_identity self = host->self();
  self.members = {};
  self.cluster = cluster_id(kv::hash_of(std::array{self.cluster.value(), id.value()}) | 1);
  return self;
}

} // namespace

tenant::tenant(tenant_context& c, client::keyspace_record record, applier::tenant_store from)
    : context_(c)
    , id_(from.id)
    , record_(std::move(record))
    , self_(identity_in(c.host, id_))
    , log_(c, id_, record_.settings)
    , keyspace_(make_keyspace(std::move(from.store)))
    , cluster_(c.of_default, *keyspace_, id_, self_) {
  keyspace_->connect(log_, cluster_);
}

tenant::~tenant() {
  std::unique_ptr<kv::store> store = keyspace_->release();
  keyspace_.reset();
  if (discards_) context_.discard(std::move(store));
}

std::unique_ptr<keyspace> tenant::make_keyspace(std::unique_ptr<kv::store> store) {
  const turn_context& t = context_.turn;
  const turn_context own{t.loop,   t.wake,  t.tasks,    t.fatal,  *this,      t.clock,
                         t.stages, t.sinks, t.failures, t.queues, t.admitted, t.leader};
  const readiness& first = context_.of_default.ready();
  const auto later = [this](std::function<void()> f) { call([f = std::move(f)](keyspace&) { f(); }); };
  return std::make_unique<keyspace>(
      context_.options, own,
      keyspace::seams{.passwords = context_.passwords, .pending = context_.pending, .later = later},
      keyspace::origin{
          .state = {.store = std::move(store), .members = {}},
          .member =
              {.self = {}, .data = {}, .recovered = first.recovered(), .joined = first.joined(), .of_default = &first},
          .id = id_});
}

void tenant::change(const client::keyspace_record& to) {
  record_.settings = to.settings;
  record_.state = to.state;
}

void tenant::call(std::function<void(keyspace&)> f) {
  context_.later([self = shared_from_this(), f = std::move(f)] {
    self->context_.wake(*self);
    f(*self->keyspace_);
  });
}

void tenant::audit(const audit_record& r) const {
  audit_record named = r;
  named.keyspace = record_.name;
  context_.turn.observer.audited(named);
}

client::keyspace_row tenant::row() {
  const kv::store& s = keyspace_->store();
  return {.record = record_,
          .id = id_,
          .revision = s.current(),
          .keys = record_.state == client::keyspace_state::ready ? s.keys() : 0, // before, it holds parts
          .stored_bytes = s.stored_bytes(),
          .leases = s.leases().size(),
          .watches = keyspace_->watching().count(keyspace_->now()),
          .requests = keyspace_->requests(),
          .writes = writes_,
          .has_users = s.accounts().enabled(),
          .recent_work = recent_work_};
}

std::uint64_t tenant::recent_work() {
  const std::int64_t period = keyspace_->now().time_since_epoch() / std::chrono::seconds(10);
  recent_work_ >>= std::min<std::int64_t>(period - period_, 63);
  period_ = period;
  const std::uint64_t all = keyspace_->requests() + writes_;
  return recent_work_ += all - std::exchange(work_counted_, all);
}

} // namespace quorumd::node
