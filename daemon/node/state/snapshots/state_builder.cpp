#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/catalog.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {
namespace {

storage::error damaged(const std::string& path, const std::string& what) {
  return {storage::error_code::corrupt, path,
          what +
              "; keep the directory for inspection and treat this member as lost (docs/operating/troubleshooting.md)"};
}

} // namespace

storage::result<bool> state_builder::read_on(storage::snapshot_reader& reader, std::size_t bytes_max) {
  path_ = reader.path();
  for (const std::uint64_t until = reader.position() + bytes_max; reader.position() < until;) {
    storage::result<bool> more = reader.next(block_);
    if (!more || !*more) return more;
    const storage::result<void> taken = take(block_);
    if (!taken) return taken.error();
  }
  return true;
}

storage::result<void> state_builder::take(std::span<const std::byte> block) {
  while (!block.empty()) {
    const auto section = kv::take_snapshot_section(block);
    if (!section && section.error().code() == wire::codec_errc::unknown_kind)
      return storage::error(storage::error_code::version, path_,
                            "the snapshot has " + section.error().what() +
                                ": start the version that wrote it, or a later one");
    if (!section) return damaged(path_, section.error().what());
    if (auto taken = take(*section); !taken) return taken;
  }
  return {};
}

storage::result<void> state_builder::take(const kv::snapshot_section_view& section) {
  if (section.kind != kv::snapshot_section::state && !store_)
    return damaged(path_, "the snapshot has no state in front");
  switch (section.kind) {
  case kv::snapshot_section::state: {
    const auto header = kv::decode_snapshot_header(section.body);
    if (!header || store_) return damaged(path_, header ? "the snapshot has two states" : header.error().what());
    level_ = std::max(level_, header->level);
    store_.emplace(options_, *header, restoration_now());
    return {};
  }
  case kv::snapshot_section::members:
    if (has_members_ || !state_.members.restore(section.body)) return damaged(path_, "its members cannot be read");
    has_members_ = true;
    return {};
  case kv::snapshot_section::settings: {
    const auto settings = kv::decode_snapshot_settings(section.body);
    if (!settings) return damaged(path_, settings.error().what());
    store_->add(*settings);
    return {};
  }
  case kv::snapshot_section::session: {
    auto session = kv::decode_snapshot_session(section.body);
    if (!session) return damaged(path_, session.error().what());
    if (const auto added = store_->add(std::move(*session)); !added) return damaged(path_, added.error().message());
    return {};
  }
  case kv::snapshot_section::leases: {
    const auto leases = kv::decode_snapshot_leases(section.body);
    if (!leases) return damaged(path_, leases.error().what());
    for (const kv::lease_record& l : *leases)
      if (const auto added = store_->add(l); !added) return damaged(path_, added.error().message());
    return {};
  }
  case kv::snapshot_section::accounts: {
    auto accounts = kv::decode_snapshot_accounts(section.body);
    if (!accounts) return damaged(path_, accounts.error().what());
    for (kv::account_item& i : *accounts)
      if (const auto added = store_->add(std::move(i)); !added) return damaged(path_, added.error().message());
    return {};
  }
  case kv::snapshot_section::ledger:
    if (ledger_ == nullptr)
      return storage::error(
          storage::error_code::version, path_,
          "this snapshot is for the members of its HotStuff cluster alone: use a backup of 'quorumd snapshot save'");
    ledger_->insert(ledger_->end(), section.body.begin(), section.body.end());
    return {};
  case kv::snapshot_section::keyspace:
    return begin_keyspace(section.body);
  case kv::snapshot_section::records:
    return take_records(section.body);
  }
  return {};
}

storage::result<void> state_builder::take_records(std::span<const std::byte> body) {
  const auto decoded = kv::decode_snapshot_records(body, records_);
  if (!decoded) return damaged(path_, decoded.error().what());
  for (const kv::record_view& r : records_)
    if (const auto added = store_->add(r); !added) return damaged(path_, added.error().message());
  return {};
}

/// A revision to go back to is one of `default`. The catalog's revisions are ids.
kv::restoration state_builder::restoration_now() const {
  if (state_.tenants.empty()) return how_;
  const bool is_catalog = state_.tenants.back().id == kv::catalog_keyspace;
  return {.as_of = {}, .raise = is_catalog ? 0 : how_.raise, .without_sessions = how_.without_sessions};
}

storage::result<void> state_builder::begin_keyspace(std::span<const std::byte> body) {
  const auto head = kv::decode_snapshot_keyspace(body);
  if (!head) return damaged(path_, head.error().what());
  if (head->id <= (state_.tenants.empty() ? kv::keyspace_id() : state_.tenants.back().id))
    return damaged(path_, "its keyspaces are not in order");
  if (auto finished = finish_store(); !finished) return finished;
  state_.tenants.push_back({.id = head->id, .index_offset = head->index_offset, .store = {}});
  return {};
}

storage::result<void> state_builder::finish_store() {
  if (!store_ || !has_members_) return damaged(path_, "the snapshot ends before its state does");
  auto store = store_->finish();
  store_.reset();
  if (!store) return damaged(path_, store.error().message());
  if (state_.tenants.empty()) {
    state_.store = std::move(*store);
    return {};
  }
  if ((*store)->applied() > state_.store->applied() + state_.tenants.back().index_offset)
    return damaged(path_, "one of its keyspaces is ahead of the log");
  state_.tenants.back().store = std::move(*store);
  return {};
}

/// Whether the keyspaces are exactly those that the catalog lists.
bool state_builder::fits_catalog() const {
  if (state_.tenants.empty()) return true;
  if (state_.tenants.front().id != kv::catalog_keyspace) return false;
  auto listed = catalog(state_.tenants.front().store.get()).all();
  if (!listed) return false;
  std::ranges::sort(*listed, {}, &catalog::item::id);
  return std::ranges::equal(*listed, std::span(state_.tenants).subspan(1), {}, &catalog::item::id,
                            &applier::tenant_store::id);
}

storage::result<applier::state> state_builder::finish() {
  if (auto finished = finish_store(); !finished) return finished.error();
  if (!fits_catalog()) return damaged(path_, "its keyspaces differ from its catalog");
  return std::move(state_);
}

} // namespace quorumd::node
