#include "daemon/node/state/snapshots/decoded_blocks.hpp"

#include <algorithm>

namespace quorumd::node {

storage::result<bool> decoded_blocks::read(storage::snapshot_reader& from, std::uint64_t until) {
  constexpr std::size_t blocks_max = 8;
  constexpr std::size_t bytes_max = std::size_t{512} * 1024; // they stay in the processor's cache
  std::erase_if(blocks_, [](const auto& b) { return b.capacity() > bytes_max; });
  blocks_.resize(blocks_max);
  until = std::min(until, from.position() + bytes_max);
  for (count_ = 0; count_ != blocks_max && from.position() < until; ++count_) {
    if (storage::result<bool> more = from.next(blocks_[count_]); !more || !*more) return more;
  }
  return true;
}

void decoded_blocks::assign(std::span<const std::byte> block) {
  count_ = 1;
  blocks_.resize(1);
  blocks_.front().assign(block.begin(), block.end());
}

void decoded_blocks::decode() {
  sections_.clear();
  outcome_ = {};
  for (std::size_t i = 0; i != count_ && outcome_; ++i) outcome_ = decode(blocks_[i]);
}

wire::decoded<void> decoded_blocks::decode(std::span<const std::byte> block) {
  while (!block.empty()) {
    const auto view = kv::take_snapshot_section(block);
    if (!view) return view.error();
    views_.clear();
    if (view->kind == kv::snapshot_section::records)
      if (auto decoded = kv::decode_snapshot_records(view->body, views_); !decoded) return decoded;
    sections_.push_back({*view, {views_.begin(), views_.end()}});
  }
  return {};
}

} // namespace quorumd::node
