#include "daemon/node/hotstuff/content_digest.hpp"

#include "daemon/ledger/charter.hpp"
#include "daemon/node/hotstuff/section_values.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

constexpr std::size_t folded_bytes = std::size_t{64} * 1024;

} // namespace

content_digest::content_digest(const hotstuff::crypto& tools, std::uint16_t level)
    : tools_(&tools)
    , hashes_values_(level >= ledger::quota_level) {
  if (hashes_values_) store_le(content_.sum.data(), level);
}

bool content_digest::add(const kv::snapshot_section_view& section) {
  const auto kind = static_cast<std::uint16_t>(section.kind);
  if (section.kind == kv::snapshot_section::records) {
    std::vector<kv::record_view> records;
    if (!kv::decode_snapshot_records(section.body, records)) return false;
    for (const kv::record_view& r : records) {
      content_.pending.put(kind, r.key, r.value, r.create_revision, r.mod_revision, r.sub, r.version, r.lease);
      fold(content_, false);
    }
  } else if (section.kind == kv::snapshot_section::leases) {
    const auto leases = kv::decode_snapshot_leases(section.body);
    if (!leases) return false;
    for (const kv::lease_record& l : *leases)
      content_.pending.put(kind, l.id, static_cast<std::uint64_t>(l.ttl_s), l.granted, l.remaining_ms.has_value(),
                           l.remaining_ms.value_or(0));
  } else if (!hashes_values_) {
    content_.pending.put(kind, section.body);
  } else if (section.kind == kv::snapshot_section::ledger) {
    ledger_.pending.raw(section.body);
    fold(ledger_, false);
  } else if (!put_values(content_.pending, section)) {
    return false;
  }
  fold(content_, false);
  return true;
}

bool content_digest::add(std::span<const std::byte> block) {
  while (!block.empty()) {
    const auto section = kv::take_snapshot_section(block);
    if (!section || !add(*section)) return false;
  }
  return true;
}

/// Chains the hashes of pieces of equal size.
void content_digest::fold(stream& s, bool all) {
  if (!all && s.pending.view().size() < folded_bytes) return;
  const hotstuff::bytes waiting = std::exchange(s.pending, {}).take();
  std::span<const std::byte> rest = waiting;
  while (rest.size() >= folded_bytes || (all && !rest.empty())) {
    const auto piece = rest.first(std::min(rest.size(), folded_bytes));
    s.sum = tools_->hash(hotstuff::byte_writer().put(s.sum, tools_->hash(piece)).view());
    bytes_ += piece.size();
    rest = rest.subspan(piece.size());
  }
  s.pending.raw(rest);
}

storage::result<bool> content_digest::read_on(storage::snapshot_reader& file, std::size_t bytes_max) {
  if (file.info().is_packed) // a Byzantine member could make this one decompress terabytes
    return storage::error(storage::error_code::corrupt, file.path(), "no charter allows a packed snapshot");
  std::vector<std::byte> block;
  for (const std::uint64_t until = file.position() + bytes_max; file.position() < until;) {
    const storage::result<bool> more = file.next(block);
    if (!more || !*more) return more;
    if (!add(block))
      return storage::error(storage::error_code::corrupt, file.path(), "a block of the snapshot is malformed");
  }
  return true;
}

snapshot_summary content_digest::finish(const snapshot_mark& at) {
  fold(ledger_, true);
  if (hashes_values_) content_.pending.put(ledger_.sum);
  fold(content_, true);
  return {hotstuff::block_height(at.index.value()), hotstuff::epoch_number(at.term.value()), bytes_, content_.sum};
}

} // namespace quorumd::node
