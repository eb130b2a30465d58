#include "daemon/node/keyspace/tenants/tenant.hpp"

#include "daemon/kv/version.hpp"
#include "daemon/node/keyspace/keyspace_scheduler.hpp"

#include <array>
#include <utility>

namespace quorumd::node {
namespace {

/// To its clients, each keyspace is a cluster of its own.
wire::local_identity identity_in(const keyspace_host& host, kv::keyspace_id id) {
  wire::local_identity self = host.self();
  self.members = {};
  self.cluster = cluster_id(kv::hash_of(std::array{self.cluster.value(), id.value()}) | 1);
  return self;
}

readiness::options as_ready_as(const readiness& first) {
  return {.self = first.self(), .data = {}, .recovered = first.recovered(), .joined = first.joined(), .root = &first};
}

} // namespace

tenant::tenant(tenant_context& c, client::keyspace_record record, applier::tenant_store from)
    : context_(c)
    , id_(from.id)
    , record_(std::move(record))
    , self_(identity_in(c.host, id_))
    , log_(c, id_, record_.settings)
    , state_(std::make_unique<applier>(applier::state{.store = std::move(from.store), .members = {}}, false, c.pending,
                                       c.turn.sinks, static_cast<observer&>(*this), c.options.watches))
    , ready_(as_ready_as(c.root.ready()), *state_)
    , cluster_(c.root.cluster(), *state_, self_) {
  const turn_context& t = c.turn;
  const turn_context own{t.loop,   t.wake,  t.tasks,  t.fatal,    *this,   t.clock,
                         t.stages, t.sinks, t.queues, t.admitted, t.leader};
  keyspace_ = std::make_unique<keyspace>(
      c.options, own, keyspace::dependencies{id_, *state_, ready_, log_, cluster_, *this, c.pending, c.passwords});
}

/// The store goes last, because the keyspace and the applier refer to it.
tenant::~tenant() {
  keyspace_.reset();
  std::unique_ptr<kv::store> store = state_->release().store;
  state_.reset();
  if (discards_) context_.discard(std::move(store));
}

void tenant::change(const client::keyspace_record& to) {
  record_.settings = to.settings;
  record_.state = to.state;
}

void tenant::call(std::move_only_function<void(keyspace&)> f) {
  context_.later([self = shared_from_this(), f = std::move(f)]() mutable {
    self->context_.scheduler.wake(*self->keyspace_);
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
          .requests = keyspace_->activity().requests(),
          .writes = keyspace_->activity().writes(),
          .has_users = s.accounts().enabled(),
          .recent_work = keyspace_->activity().recent(keyspace_->now())};
}

} // namespace quorumd::node
