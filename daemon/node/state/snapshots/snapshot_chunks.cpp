#include "daemon/node/state/snapshots/snapshot_chunks.hpp"

#include "consensus/types/little_endian.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {
constexpr std::size_t known_at_once = 256; // blocks in a chunk
constexpr std::size_t head_bytes = sizeof(storage::block_head);

snapshot_part named(const known_blocks::stretch& s) {
  const chunk_ref chunk = chunk_ref::allocate(s.known.size() * head_bytes);
  std::byte* at = chunk.data();
  for (const storage::block_head head : s.known) {
    store_le(at, head);
    at += head_bytes;
  }
  return {.bytes = {chunk, {chunk.data(), at}}, .file_bytes = s.bytes, .known = true};
}
} // namespace

void known_blocks::add(const std::vector<storage::block_head>& heads) {
  if (known_.size() + heads.size() > storage::block_stock::blocks_max) return; // more than a receiver offers
  const auto old = static_cast<std::ptrdiff_t>(known_.size());
  known_.insert(known_.end(), heads.begin(), heads.end());
  std::sort(known_.begin() + old, known_.end());
  std::inplace_merge(known_.begin(), known_.begin() + old, known_.end());
}

bool known_blocks::knows(const storage::placed_block& b) const {
  return std::binary_search(known_.begin(), known_.end(), b.head);
}

storage::result<void> known_blocks::advance() {
  auto found = walk_.next();
  if (!found) return found.error();
  next_ = *found;
  begun_ = true;
  return {};
}

storage::result<known_blocks::stretch> known_blocks::next(std::uint64_t offset, std::size_t at_most) {
  stretch s;
  if (known_.empty()) {
    s.bytes = at_most;
    return s;
  }
  for (std::size_t looks = 0; !begun_ || (next_ && next_->end() <= offset); ++looks) {
    if (looks == storage::block_looks) return s;
    if (auto moved = advance(); !moved) return moved.error();
  }
  while (next_ && next_->at == offset + s.bytes && knows(*next_) && s.known.size() < known_at_once) {
    s.known.push_back(next_->head);
    s.bytes += storage::bytes_of_block(next_->head);
    if (auto moved = advance(); !moved) return moved.error();
  }
  if (!s.known.empty()) return s;
  while (next_ && next_->at < offset + at_most && (next_->at <= offset || !knows(*next_)))
    if (auto moved = advance(); !moved) return moved.error();
  s.bytes = next_ ? std::min<std::uint64_t>(at_most, next_->at - offset) : at_most;
  return s;
}

storage::result<snapshot_part> read_part(storage::snapshot_reader& from, std::uint64_t offset, std::size_t at_most,
                                         known_blocks& known) {
  const auto stretch = known.next(offset, at_most);
  if (!stretch) return stretch.error();
  if (!stretch->known.empty()) return named(*stretch);
  if (stretch->bytes == 0) return snapshot_part{};
  at_most = static_cast<std::size_t>(stretch->bytes);
  const chunk_ref chunk = chunk_ref::allocate(at_most);
  const auto n = from.read_raw(offset, {chunk.data(), at_most});
  if (!n) return n.error();
  if (*n == 0)
    return storage::error(storage::error_code::corrupt, from.path(), "the snapshot became shorter").at(offset);
  return snapshot_part{.bytes = {chunk, {chunk.data(), *n}}, .file_bytes = *n};
}

storage::result<void> write_chunk(storage::snapshot_receiver& to, wire::chunk_unpacker& unpacker,
                                  const wire::snapshot_chunk& c) {
  if (c.known_bytes != 0)
    return storage::error(storage::error_code::corrupt, {}, "blocks are left out that were not named").at(c.offset);
  const auto bytes = unpacker.unpack(c);
  if (!bytes) return storage::error(storage::error_code::corrupt, {}, bytes.error().what()).at(c.offset);
  return to.write(c.offset, *bytes);
}

} // namespace quorumd::node
