#include "tests/sim/hotstuff/false_snapshots.hpp"

#include "daemon/kv/codec/snapshot_codec.hpp"

#include <algorithm>

namespace quorumd::sim {

/// Changes the ledger's first leader, which leaves the ledger readable, or any bit of a block of the store.
void false_snapshots::change(std::vector<std::byte>& block, bool of_ledger) {
  std::span<const std::byte> rest = block;
  const auto section = kv::take_snapshot_section(rest);
  if (!section || (section->kind == kv::snapshot_section::ledger) != of_ledger) return;
  std::size_t at = context_.random.below(block.size());
  if (of_ledger) {
    hotstuff::byte_reader r(section->body);
    (void)r.next<std::uint16_t>();
    (void)r.blob(ledger::charter_bytes_max);
    (void)r.raw(2 * sizeof(hotstuff::digest) + sizeof(hotstuff::epoch_number));
    at = static_cast<std::size_t>(r.raw(1).data() - block.data());
  }
  block[at] ^= std::byte{1};
}

std::optional<false_snapshots::false_file> false_snapshots::forge(const node::snapshot_summary& real) {
  const auto file = storage::open_newest_snapshot(context_.host.disk.memory(), "/data/snapshots", node::chain_group);
  if (!file || (*file)->info().mark.index.value() != real.height.value()) return std::nullopt;
  const std::uint64_t how = context_.random.below(8);
  storage::snapshot_info info = (*file)->info();
  if (how == 0) info.mark.index = info.mark.index + 1000;
  testing::memory_files scratch;
  (void)scratch.make_directory("/forged");
  const auto writer = storage::snapshot_writer::create(scratch, "/forged", info).value();
  node::content_digest sum(*context_.self.keys, context_.host.proc->the_node().the_hotstuff().driver().trusted().level);
  for (std::vector<std::byte> block; (*file)->next(block).value();) {
    change(block, how != 7);
    (void)sum.add(block);
    writer->append(block).value();
  }
  const storage::snapshot_file written = writer->finish().value();
  false_file made{how < 4 ? sum.finish(info.mark) : real, hotstuff::bytes(written.bytes)};
  (void)storage::snapshot_reader::open(scratch, written.path).value()->read_raw(0, made.bytes);
  return made;
}

void false_snapshots::falsify(node::member_report& r) {
  if (!r.snapshot || !context_.host.runs()) return;
  if (std::exchange(real_, r.snapshot->summary.height) != r.snapshot->summary.height) {
    std::optional<false_file> made = forge(r.snapshot->summary);
    claimed_ = made ? made->claimed.height : hotstuff::block_height();
    if (files_.size() > 16) files_.clear();
    if (made) files_[claimed_] = std::move(*made);
  }
  const auto f = files_.find(claimed_);
  if (f == files_.end()) return;
  r.snapshot = {f->second.claimed, f->second.bytes.size()};
  r.log_begins = claimed_.next();
}

void false_snapshots::serve(node_id to, const node::piece_request& r) {
  const auto f = files_.find(r.height);
  if (f == files_.end() || r.offset >= f->second.bytes.size()) return;
  context_.host.note("serves a false snapshot to " + context_.plan.find(to)->name());
  const auto rest = std::span(f->second.bytes).subspan(r.offset);
  const auto piece = rest.first(std::min(rest.size(), node::snapshot_piece_bytes));
  context_.send(to, node::encode_side(node::snapshot_piece{r, {piece.begin(), piece.end()}}));
}

} // namespace quorumd::sim
