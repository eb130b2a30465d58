#include "daemon/node/state/snapshots/decoded_blocks.hpp"

#include <algorithm>

namespace quorumd::node {

storage::result<bool> decoded_blocks::read(storage::snapshot_reader& from, std::uint64_t until) {
  constexpr std::size_t blocks_max = 8;
  constexpr std::size_t bytes_max = std::size_t{512} * 1024; // they stay in the processor's cache
  std::erase_if(blocks_, [](const auto& b) { return b.capacity() > bytes_max; });
  blocks_.resize(blocks_max);
  are_compressed_ = from.info().is_packed;
  until = std::min(until, from.decompressed_position() + bytes_max);
  for (count_ = 0; count_ != blocks_max && from.decompressed_position() < until; ++count_) {
    if (storage::result<bool> more = from.next_stored(blocks_[count_]); !more || !*more) return more;
  }
  return true;
}

void decoded_blocks::assign(std::span<const std::byte> block) {
  count_ = 1;
  are_compressed_ = false;
  blocks_.resize(1);
  blocks_.front().assign(block.begin(), block.end());
}

void decoded_blocks::decode(kv::page_heap& pages) {
  sections_.clear();
  outcome_ = {};
  for (std::size_t i = 0; i != count_ && outcome_; ++i) {
    if (are_compressed_ && !decompressor_.decompress(blocks_[i]))
      outcome_ = wire::codec_error(wire::codec_errc::packing, "a block cannot be decompressed");
    else
      outcome_ = decode(pages, blocks_[i]);
  }
}

wire::decoded<void> decoded_blocks::decode(kv::page_heap& pages, std::span<const std::byte> block) {
  while (!block.empty()) {
    const auto view = kv::take_snapshot_section(block);
    if (!view) return view.error();
    views_.clear();
    if (view->kind == kv::snapshot_section::records)
      if (auto decoded = kv::decode_snapshot_records(view->body, views_); !decoded) return decoded;
    const bool is_packed = view->kind == kv::snapshot_section::packed_records;
    // A client's blocks reach all members through the log, so this version must refuse what earlier ones refuse.
    if (!are_compressed_ && (is_packed || view->kind == kv::snapshot_section::packing))
      return wire::codec_error(wire::codec_errc::malformed, "a plain snapshot has packed values");
    if (is_packed)
      if (auto decoded = kv::decode_snapshot_packed_records(view->body, views_); !decoded) return decoded;
    std::vector<kv::prepared_record>& records = sections_.emplace_back(*view).records;
    records.reserve(views_.size());
    for (const kv::record_view& r : views_) records.emplace_back(pages, r);
  }
  return {};
}

} // namespace quorumd::node
