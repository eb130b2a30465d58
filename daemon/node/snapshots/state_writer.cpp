#include "daemon/node/snapshots/state_writer.hpp"

#include "daemon/kv/codec/snapshot_codec.hpp"

#include <algorithm>
#include <span>

namespace quorumd::node {
namespace {
constexpr std::size_t slice_bytes = std::size_t{256} * 1024;
constexpr std::size_t lease_bytes = 32;                                  // an encoded lease
constexpr std::size_t account_bytes = 3 * kv::auth_text_bytes_max + 128; // the largest item, a permission
} // namespace

state_blocks::state_blocks(kv::store& store, const membership& members)
    : cursor_(store)
    , members_(members.encode()) {}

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
    kv::encode_snapshot_header(out, header());
    kv::encode_snapshot_section(out, kv::snapshot_section::members, members_);
    return;
  }
  if (has_leases()) return next_leases(out, bytes_max);
  if (has_accounts()) return next_accounts(out, bytes_max);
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
  if (!records.empty()) kv::encode_snapshot_records(out, records);
}

storage::result<storage::snapshot_file> write_state(storage::file_system& files, const std::string& directory,
                                                    const storage::snapshot_info& info, applier::state& state,
                                                    const storage::snapshot_progress& progress) {
  auto writer = storage::snapshot_writer::create(files, directory, info);
  if (!writer) return writer.error();
  state_blocks blocks(*state.store, state.members);
  wire::byte_buffer block;
  for (std::uint64_t done = 0; !blocks.done();) {
    blocks.next(block, slice_bytes);
    if (block.bytes().empty()) continue;
    if (auto written = (*writer)->append(block.bytes()); !written) return written.error();
    done += block.bytes().size();
    if (progress) progress(done, state.store->held_bytes());
  }
  return (*writer)->finish();
}

} // namespace quorumd::node
