#include "daemon/archive/group_replay.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/keyspace/tenants/tenant_stores.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

group_replay::group_replay(group_state from, std::uint64_t from_ms, std::uint64_t until_ms)
    : until_ms_(until_ms)
    , info_(std::move(from.info))
    , first_tenants_(std::exchange(from.state.tenants, {}))
    , root_(std::move(from.state), false, pending_, sinks_, nobody_)
    , newest_s_(root_.store().times().now()) {
  queues_.set_owner(*this);
  for (const auto& t : first_tenants_) newest_s_ = std::max(newest_s_, t.store->times().now());
  knows_time_ = newest_s_ != 0;
  stamps_ = stamp_order(std::min(newest_s_, static_cast<kv::unix_seconds>(from_ms / 1000)));
  replace_stores(first_tenants_);
}

void group_replay::replace_stores(std::vector<node::applier::tenant_store>& stores) {
  for (auto& t : std::exchange(stores, {})) add(std::move(t));
}

void group_replay::add(node::applier::tenant_store t) {
  auto& its = tenants_[t.id] = std::make_unique<node::applier>(
      node::applier::state{.store = std::move(t.store), .members = {}}, false, pending_, sinks_, nobody_);
  queues_.add(t.id, *its, t.index_offset, {});
}

void group_replay::drain(node::applier& state) {
  constexpr std::size_t slice = 1 << 20;
  while (!state.idle() && !state.stopped_at()) state.proceed(slice);
  if (state.stopped_at()) stopped_ = failure{failure::kind::version, state.stopped_at()->message()};
  state.free_memory();
}

void group_replay::change_catalog(entry e) {
  if (tenants_.empty())
    add({.id = kv::catalog_keyspace, .store = node::new_catalog_store(root_.store().the_options())});
  node::applier& list = *tenants_.at(kv::catalog_keyspace);
  const std::string name = node::catalog::subjects_of(e.payload()).keyspace;
  const auto before = node::catalog(&list.store()).find(name);
  list.take(e);
  drain(list);
  const auto after = node::catalog(&list.store()).find(name);
  if (before && after) {
    change(*before, after->record, e.index());
  } else if (after) {
    add({.id = after->id, .store = node::new_tenant_store(root_.store().the_options(), after->record)});
  } else if (before) {
    queues_.remove(before->id);
    tenants_.erase(before->id);
  }
}

void group_replay::change(const node::catalog::item& from, const client::keyspace_record& to, log_index index) {
  queues_.at(from.id, index, [&state = *tenants_.at(from.id), what = node::change_of(from.record, to), to, index] {
    if (what == node::store_change::quota)
      node::set_quota(state.store(), index + state.index_offset(), to.settings.quota_bytes);
    if (what != node::store_change::build) return true;
    node::part_reader parts(state.store().the_options(), to.settings.quota_bytes);
    while (parts.read_on(state.store())) {
    }
    if (std::unique_ptr<kv::store> built = parts.finish()) {
      const std::uint64_t offset = built->applied().value();
      (void)state.continue_with(std::move(built), offset);
    }
    return true;
  });
}

bool group_replay::ends_before(const entry& e, bool may_be_late) {
  if (e.kind() == entry_kind::leader_start) knows_time_ = false;
  if (e.kind() != entry_kind::command) return false;
  const std::uint64_t at_ms = std::uint64_t{1000} * kv::time_of(e.payload());
  // A command without a stamp shares the last one of its keyspace. If that is too late, a wrong clock has set it.
  const auto tenant = tenants_.find(kv::keyspace_of(e.payload()));
  const kv::store& its = (tenant != tenants_.end() ? *tenant->second : root_).store();
  knows_time_ = at_ms != 0 || (knows_time_ && std::uint64_t{1000} * its.times().now() < until_ms_);
  return knows_time_ ? at_ms >= until_ms_ : may_be_late;
}

result<> group_replay::take(const section& s, std::uint64_t piece_ms) {
  if (s.mark.index > info_.mark.index && !has_ended_) hashes_[s.mark.index] = s.mark.hash;
  for (const entry& e : s.entries) {
    if (e.index() > info_.mark.index && stamps_.goes_back(e) && (has_ended_ || piece_ms + 1000 >= until_ms_))
      return misused("the cluster's clock went back here, so the time is ambiguous. Choose one after the next "
                     "snapshot, or leave out --to-time");
    if (has_ended_ || e.index() < info_.mark.index) continue;
    if (e.index() == info_.mark.index && e.term() == info_.mark.term) continue;
    if (e.index() != info_.mark.index.next() || e.term() < info_.mark.term)
      return damaged(std::format("it does not continue the state after entry {}", info_.mark.index.value()));
    has_ended_ = ends_before(e, piece_ms > until_ms_);
    if (auto applied = has_ended_ ? result<>() : apply(e); !applied) return applied;
  }
  return {};
}

result<> group_replay::apply(const entry& e) {
  next_.push_back(e);
  queues_.take(next_);
  drain(root_);
  if (stopped_) return *stopped_;
  queues_.look();
  info_.mark.index = e.index();
  info_.mark.term = e.term();
  ++entries_;
  const auto wanted = hashes_.extract(e.index());
  if (!wanted) return {};
  ++hashes_compared_;
  if (queues_.marks().back().hash == wanted.mapped()) return {};
  return damaged(std::format("after entry {}, the state's hash differs from the member's", e.index().value()));
}

group_state group_replay::release() {
  if (root_.members().changed_at()) info_.mark.members = root_.members().roster().members;
  group_state whole{info_, root_.release()};
  for (const auto& [id, state] : tenants_)
    whole.state.tenants.push_back({id, state->index_offset(), state->release().store});
  return whole;
}

} // namespace quorumd::archive
