#include "daemon/node/state/snapshots/state_writer.hpp"

#include "daemon/kv/codec/snapshot_codec.hpp"

#include <algorithm>
#include <span>

namespace quorumd::node {
namespace {
constexpr std::size_t slice_bytes = std::size_t{256} * 1024;
constexpr std::size_t lease_bytes = 32;                                  // an encoded lease
constexpr std::size_t account_bytes = 3 * kv::auth_text_bytes_max + 128; // the largest item, a permission
} // namespace

state_blocks::state_blocks(kv::store& store, const membership& members, kv::snapshot_scope scope,
                           kv::spared_meter* meter)
    : cursor_(store, scope, meter)
    , members_(members.encode()) {}

state_blocks::state_blocks(kv::store& store, const kv::snapshot_keyspace& head, kv::snapshot_scope scope,
                           kv::spared_meter* meter)
    : cursor_(store, scope, meter)
    , head_(head) {}

/// Once the cluster's level allows leases, every snapshot has a section for them, so that versions without leases
/// refuse it.
bool state_blocks::has_leases() {
  return !cursor_.leases().done() || (!told_leases_ && header().level >= kv::lease_level);
}

void state_blocks::next_leases(wire::byte_buffer& out, std::size_t bytes_max) {
  const auto some = cursor_.leases().next(std::max<std::size_t>(1, bytes_max / lease_bytes));
  visits_ = 1 + cursor_.leases().visits();
  if (some.empty() && told_leases_) return;
  told_leases_ = true;
  kv::encode_snapshot_leases(out, some);
}

/// Likewise.
bool state_blocks::has_accounts() const {
  return next_account_ != cursor_.accounts().size() && header().level >= kv::auth_level;
}

void state_blocks::next_accounts(wire::byte_buffer& out, std::size_t bytes_max) {
  const std::span all(cursor_.accounts());
  const std::size_t n = std::min(all.size() - next_account_, std::max<std::size_t>(1, bytes_max / account_bytes));
  kv::encode_snapshot_accounts(out, all.subspan(next_account_, n));
  next_account_ += n;
  visits_ = n;
}

void state_blocks::next(wire::byte_buffer& out, std::size_t bytes_max) {
  out.clear();
  if (!begun_) {
    begun_ = true;
    visits_ = 1;
    if (head_.id) kv::encode_snapshot_keyspace(out, head_);
    kv::encode_snapshot_header(out, header());
    if (cursor_.savings()) kv::encode_snapshot_packing(out, *cursor_.savings());
    if (!head_.id) kv::encode_snapshot_section(out, kv::snapshot_section::members, members_);
    if (cursor_.standby().is_supported()) kv::encode_snapshot_standby(out, {.head = cursor_.standby().head()});
    return;
  }
  if (has_leases()) return next_leases(out, bytes_max);
  if (has_accounts()) return next_accounts(out, bytes_max);
  if (const auto& parts = cursor_.standby().staged(); next_staged_ != parts.size()) {
    visits_ = parts[next_staged_]->records().size();
    return kv::encode_snapshot_standby(out, {.staged = parts[next_staged_++]->records()});
  }
  const auto& sessions = cursor_.sessions();
  if (next_session_ != sessions.size()) {
    visits_ = 0;
    do {
      const kv::session_record& s = *sessions[next_session_++];
      kv::encode_snapshot_session(out, s);
      visits_ += 1 + s.kept.size();
    } while (next_session_ != sessions.size() && out.bytes().size() < bytes_max);
    return;
  }
  const auto records = cursor_.next(bytes_max);
  visits_ = cursor_.visits();
  if (!records.empty()) kv::encode_snapshot_records(out, records, header().compacted);
}

group_blocks::group_blocks(apply_queues& state, coro::event& arrived, kv::snapshot_scope scope)
    : count_(state.visit_all(collector(state, arrived, scope))) {}

group_blocks::group_blocks(apply_queues& state, coro::event& arrived, kv::keyspace_id tenant)
    : count_(1) {
  state.visit_one(tenant, collector(state, arrived, kv::snapshot_scope::all));
}

apply_queues::visitor group_blocks::collector(apply_queues& state, coro::event& arrived, kv::snapshot_scope scope) {
  kv::spared_meter* const meter = &state.memory().spared();
  return [all = std::weak_ptr(parts_), &arrived, scope, meter](std::size_t place, kv::keyspace_id id, applier& its,
                                                               std::shared_ptr<void> holder) {
    const auto wanted = all.lock();
    if (!wanted) return;
    auto blocks =
        id ? std::make_unique<state_blocks>(its.store(), kv::snapshot_keyspace{id, its.index_offset()}, scope, meter)
           : std::make_unique<state_blocks>(its.store(), its.members(), scope, meter);
    wanted->emplace(place, part{std::move(holder), std::move(blocks)});
    arrived.set();
  };
}

group_blocks::group_blocks(applier::state& state) {
  const kv::snapshot_scope scope = state.is_packed ? kv::snapshot_scope::packed : kv::snapshot_scope::all;
  (*parts_)[count_++].blocks = std::make_unique<state_blocks>(*state.store, state.members, scope);
  for (applier::tenant_store& t : state.tenants)
    (*parts_)[count_++].blocks =
        std::make_unique<state_blocks>(*t.store, kv::snapshot_keyspace{t.id, t.index_offset}, scope);
}

void group_blocks::advance(wire::byte_buffer& out, std::size_t bytes_max) {
  state_blocks& blocks = *parts_->at(next_).blocks;
  blocks.next(out, bytes_max);
  visits_ += blocks.visits();
  if (blocks.done()) parts_->erase(next_++);
}

void group_blocks::next(wire::byte_buffer& out, std::size_t bytes_max) {
  constexpr std::size_t visit_bytes = 64;
  visits_ = 0;
  if (next_ == 0) return advance(out, bytes_max);
  out.clear();
  do {
    advance(piece_, bytes_max);
    out.append(piece_.bytes());
  } while (!done() && !waits() && std::max(out.size(), visits_ * visit_bytes) < bytes_max / 8);
}

storage::snapshot_info with_format_of(const applier::state& state, storage::snapshot_info info) {
  info.is_packed = state.is_packed;
  info.plain_bytes = 0;
  if (!state.is_packed) return info;
  info.plain_bytes = state.store->stored_bytes();
  for (const applier::tenant_store& t : state.tenants) info.plain_bytes += t.store->stored_bytes();
  return info;
}

storage::result<storage::snapshot_file> write_state(storage::file_system& files, const std::string& directory,
                                                    const storage::snapshot_info& info, applier::state& state,
                                                    const storage::snapshot_progress& progress) {
  auto writer = storage::snapshot_writer::create(files, directory, with_format_of(state, info));
  if (!writer) return writer.error();
  group_blocks blocks(state);
  wire::byte_buffer block;
  for (std::uint64_t done = 0; !blocks.done();) {
    blocks.next(block, slice_bytes);
    if (block.bytes().empty()) continue;
    if (auto written = (*writer)->append(block.bytes()); !written) return written.error();
    done += block.bytes().size();
    if (progress) progress(done, state.is_packed ? kv::memory_bytes_of(*state.store) : state.store->stored_bytes());
  }
  return (*writer)->finish();
}

} // namespace quorumd::node
