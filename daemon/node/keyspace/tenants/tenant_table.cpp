#include "daemon/node/keyspace/tenants/tenant_table.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/keyspace/tenants/tenant_stores.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace quorumd::node {

using client::keyspace_state;

namespace {

/// Call it for a store that is about to go. Only a large one counts, or many small ones could prevent every snapshot.
void release_from_snapshot(const kv::store& s, apply_queues& group) {
  if (s.is_pinned() && kv::memory_bytes_of(s) > group.memory_bytes() / 8) group.outdate_snapshot();
}

} // namespace

tenant* tenant_table::get(kv::keyspace_id id) const {
  const auto found = tenants_.find(id);
  return found == tenants_.end() ? nullptr : found->second.get();
}

catalog tenant_table::listed() const {
  tenant* const t = get(kv::catalog_keyspace);
  return catalog(t == nullptr ? nullptr : &t->the_keyspace().store());
}

// --- the beginning and the end of a keyspace ---

tenant& tenant_table::add(client::keyspace_record record, applier::tenant_store from) {
  const kv::keyspace_id id = from.id;
  const std::uint64_t index_offset = from.index_offset;
  const auto t = tenants_[id] = std::make_shared<tenant>(context_, std::move(record), std::move(from));
  if (id != kv::catalog_keyspace) names_[t->record().name] = t.get();
  context_.queues.add(id, t->the_keyspace().state_to_change(), index_offset, t);
  t->the_keyspace().follow_log();
  turns_.wake(t->the_keyspace());
  return *t;
}

/// The keyspace still applies its queue, because the members' hashes at earlier indexes include it.
void tenant_table::remove(tenant& t) {
  {
    const std::lock_guard lock(mutex_);
    published_.erase(t.record().name);
    ++changes_;
  }
  release_from_snapshot(t.the_keyspace().store(), context_.queues);
  t.the_keyspace().close();
  turns_.wake(t.the_keyspace());
  names_.erase(t.record().name);
  context_.queues.remove(t.keyspace_id());
  deleted_.push_back(std::move(tenants_.extract(t.keyspace_id()).mapped()));
}

void tenant_table::maintain() {
  std::erase_if(replaced_, [this](std::unique_ptr<kv::store>& s) {
    if (s->is_pinned()) return false;
    context_.discard(std::move(s));
    return true;
  });
  std::erase_if(deleted_, [this](std::shared_ptr<tenant>& t) {
    if (t.use_count() != 1 || t->the_keyspace().turns().active) return false;
    turns_.forget(t->the_keyspace());
    t->discard_later();
    return true;
  });
}

// --- the catalog ---

void tenant_table::change_catalog(entry e) {
  tenant* list = get(kv::catalog_keyspace);
  if (list == nullptr)
    list = &add({}, {.id = kv::catalog_keyspace, .store = new_catalog_store(context_.root.store().the_options())});
  const log_index index = e.index();
  const catalog::subjects changed = catalog::subjects_of(e.payload());
  keyspace& k = list->the_keyspace();
  const revision before = k.store().current();
  k.state_to_change().take(std::move(e));
  while (!k.state().stopped_at() && k.apply_some()) {
  }
  turns_.wake(list->the_keyspace());
  if (k.store().current() == before) return;
  list_certificates(changed.certificates);
  follow(changed.keyspace, index);
  context_.log.save_commit(); // a restart shall not open a keyspace again that was closed
}

void tenant_table::follow(const std::string& name, log_index index) {
  const auto known = names_.find(name);
  const auto wanted = listed().find(name);
  if (known == names_.end() && wanted)
    publish(add(wanted->record,
                {.id = wanted->id, .store = new_tenant_store(context_.root.store().the_options(), wanted->record)}));
  else if (wanted)
    change(*known->second, wanted->record, index);
  else if (known != names_.end())
    remove(*known->second);
}

void tenant_table::change(tenant& t, const client::keyspace_record& to, log_index index) {
  const client::keyspace_record before = t.record();
  t.change(to);
  turns_.wake(t.the_keyspace());
  if (change_of(before, to) == store_change::build) return build(t, index);
  if (before.state != keyspace_state::ready) { // this member may still be building its store
    return context_.queues.at(t.keyspace_id(), index, [this, &t] {
      if (get(t.keyspace_id()) != nullptr) publish(t);
      return true;
    });
  }
  if (published_.contains(to.name)) publish(t); // only this loop changes the directory
  if (change_of(before, to) != store_change::quota) return;
  context_.queues.at(t.keyspace_id(), index,
                     [&state = t.the_keyspace().state_to_change(), index, quota = to.settings.quota_bytes] {
                       set_quota(state.store(), index + state.index_offset(), quota);
                       return true;
                     });
}

/// If the parts are damaged, they stay, and so does the offset 0.
void tenant_table::build(tenant& t, log_index index) {
  const auto reader =
      std::make_shared<part_reader>(context_.root.store().the_options(), t.record().settings.quota_bytes);
  context_.queues.at(t.keyspace_id(), index, [this, &k = t.the_keyspace(), reader] {
    kv::store& parts = k.state_to_change().store();
    release_from_snapshot(parts, context_.queues);
    if (reader->read_on(parts)) return false;
    std::unique_ptr<kv::store> built = reader->finish();
    if (!built) return true;
    const std::uint64_t offset = built->applied().value();
    k.replace_state([&] { replaced_.push_back(k.state_to_change().continue_with(std::move(built), offset)); });
    return true;
  });
}

/// The snapshot's builder has compared the stores with their catalog.
void tenant_table::replace_stores(std::vector<applier::tenant_store>& stores) {
  if (tenant* const list = get(kv::catalog_keyspace))
    replace_store(*list, stores.front());
  else
    add({}, std::move(stores.front()));
  auto wanted = listed().all();
  QUORUMD_INVARIANT(wanted && wanted->size() + 1 == stores.size(), "a snapshot has the keyspaces of its catalog");
  std::ranges::sort(*wanted, {}, &catalog::item::id);

  std::vector<tenant*> gone;
  for (const auto& [name, t] : names_)
    if (!std::ranges::binary_search(*wanted, t->keyspace_id(), {}, &catalog::item::id)) gone.push_back(t);
  std::vector<std::string> claimed = listed().certificates();
  for (const auto& [name, owner] : certificates_) claimed.push_back(name); // only this loop changes the directory
  list_certificates(claimed);
  for (tenant* const t : gone) remove(*t);
  for (std::size_t i = 0; i != wanted->size(); ++i) {
    const catalog::item& item = (*wanted)[i];
    tenant* t = get(item.id);
    if (t != nullptr) {
      t->change(item.record);
      replace_store(*t, stores[i + 1]);
    } else {
      t = &add(item.record, std::move(stores[i + 1]));
    }
    publish(*t);
  }
}

void tenant_table::replace_store(tenant& t, applier::tenant_store& with) {
  applier& state = t.the_keyspace().state_to_change();
  t.the_keyspace().replace_state([&] {
    with.store = state.replace({.store = std::move(with.store), .members = {}}).store;
    state.set_index_offset(with.index_offset);
  });
  turns_.wake_applier(t.the_keyspace());
}

// --- the directory ---

void tenant_table::publish(tenant& t) {
  if (t.record().state != keyspace_state::ready) return;
  const std::lock_guard lock(mutex_);
  published_[t.record().name] = {t.shared_from_this(), t.record().settings};
  ++changes_;
}

void tenant_table::list_certificates(const std::vector<std::string>& names) {
  const std::lock_guard lock(mutex_);
  for (const std::string& name : names) {
    if (const std::string_view owner = listed().owner_of(name); owner.empty())
      certificates_.erase(name);
    else
      certificates_[name] = owner;
  }
  ++changes_;
}

void tenant_table::open() {
  const std::lock_guard lock(mutex_);
  is_open_ = true;
  if (changes_ != 0) ++changes_;
}

std::optional<keyspace_directory::listing> tenant_table::find(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  const auto found = published_.find(name);
  return is_open_ && found != published_.end() ? std::optional(found->second) : std::nullopt;
}

std::optional<std::string> tenant_table::claim_on(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  const auto found = certificates_.find(name);
  return found != certificates_.end() ? std::optional(found->second) : std::nullopt;
}

bool tenant_table::has_claims() const {
  const std::lock_guard lock(mutex_);
  return !certificates_.empty();
}

} // namespace quorumd::node
