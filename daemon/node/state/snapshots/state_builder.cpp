#include "daemon/node/state/snapshots/state_builder.hpp"
#include "coro/pipeline.hpp"
#include "daemon/node/state/catalog.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

storage::error damaged(const std::string& path, const std::string& what) {
  return {storage::error_code::corrupt, path,
          std::format(
              "{}; keep the directory for inspection and treat this member as lost (docs/operating/troubleshooting.md)",
              what)};
}

} // namespace

storage::result<bool> state_builder::read_on(storage::snapshot_reader& reader, std::size_t bytes_max) {
  path_ = reader.path();
  state_.is_packed = reader.info().is_packed;
  const std::uint64_t until = reader.decompressed_position() + bytes_max;
  storage::result<bool> more = true;
  storage::result<void> taken;
  const auto read = [&](decoded_blocks& blocks) {
    if (!more || !*more || reader.decompressed_position() >= until) return false;
    more = blocks.read(reader, until);
    return true;
  };
  const auto decode = [this](decoded_blocks& blocks) { blocks.decode(*options_.pages); };
  const auto build = [&](decoded_blocks& blocks) {
    taken = take(blocks);
    return taken.has_value();
  };
  coro::run_pipeline(std::span(slots_), read, decode, build);
  if (!taken) return taken.error();
  return more;
}

storage::result<applier::state> state_builder::read_all(storage::snapshot_reader& reader,
                                                        const storage::snapshot_progress& progress) {
  constexpr std::size_t bytes_a_thread = std::size_t{8} * 1024 * 1024; // between two reports
  for (storage::result<bool> more = true; *more;) {
    more = read_on(reader, bytes_a_thread * slots_.size());
    if (!more) return more.error();
    if (progress) progress(reader.position(), reader.bytes());
  }
  return finish();
}

storage::result<void> state_builder::take(std::span<const std::byte> block) {
  decoded_blocks& one = slots_.front();
  one.assign(block);
  one.decode(*options_.pages);
  return take(one);
}

storage::result<void> state_builder::take(decoded_blocks& blocks) {
  for (decoded_blocks::section& s : blocks.sections())
    if (auto taken = take(s.view, s.records); !taken) return taken;
  if (blocks.outcome()) return {};
  const auto why = blocks.outcome().error();
  if (why.code() != wire::codec_errc::unknown_kind) return damaged(path_, why.what());
  return storage::error(
      storage::error_code::version, path_,
      std::format("the snapshot has {}: start the version that wrote it, or a later one", why.what()));
}

storage::result<void> state_builder::take(const kv::snapshot_section_view& section,
                                          std::span<kv::prepared_record> records) {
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
  case kv::snapshot_section::standby: {
    auto standby = kv::decode_snapshot_standby(section.body);
    if (!standby) return damaged(path_, standby.error().what());
    if (state_.tenants.empty() && standby->head.phase != kv::standby_phase::none) is_standby_ = true;
    const auto added = store_->add(std::move(standby->head), standby->staged);
    return added ? storage::result<void>() : damaged(path_, added.error().message());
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
  case kv::snapshot_section::packing: {
    const auto savings = kv::decode_snapshot_packing(section.body);
    if (!savings) return damaged(path_, savings.error().what());
    store_->add(*savings);
    return {};
  }
  case kv::snapshot_section::records:
  case kv::snapshot_section::packed_records:
    for (kv::prepared_record& r : records)
      if (const auto added = store_->add(std::move(r)); !added) return damaged(path_, added.error().message());
    return {};
  }
  return {};
}

/// A revision to go back to is one of `default`. The catalog's revisions are ids.
kv::restoration state_builder::restoration_now() const {
  if (state_.tenants.empty()) return how_;
  const bool is_catalog = state_.tenants.back().id == kv::catalog_keyspace;
  return {.as_of = {},
          .raise = is_catalog ? 0 : how_.raise,
          .without_sessions = how_.without_sessions,
          .without_standby = how_.without_standby,
          .outline = how_.outline && !is_catalog};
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
  if (ledger_ != nullptr && !ledger_->empty()) state_.store->times() = {}; // no digest covers them
  return std::move(state_);
}

} // namespace quorumd::node
