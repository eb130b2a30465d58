#include "daemon/node/hotstuff/common_snapshot.hpp"

#include "daemon/kv/codec/snapshot_codec.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

constexpr std::size_t folded_bytes = std::size_t{64} * 1024;
constexpr std::size_t ledger_piece_bytes = std::size_t{256} * 1024;
constexpr std::uint16_t ledger_version = 1;

} // namespace

snapshot_mark plain_mark(std::uint64_t index, std::uint64_t of_term) {
  return {log_index(index), term(of_term), {.voters = {node_id(1)}, .outgoing = {}, .learners = {}}};
}

storage::snapshot_info info_of(const snapshot_place& place, const ledger::book& b, std::uint64_t unix_ms) {
  return {place.cluster, place.group, plain_mark(b.height().value(), b.last_epoch().value()), unix_ms};
}

bool content_digest::add(const kv::snapshot_section_view& section) {
  const auto kind = static_cast<std::uint16_t>(section.kind);
  if (section.kind == kv::snapshot_section::records) {
    std::vector<kv::record_view> records;
    if (!kv::decode_snapshot_records(section.body, records)) return false;
    for (const kv::record_view& r : records) {
      pending_.put(kind, r.key, r.value, r.create_revision, r.mod_revision, r.sub, r.version, r.lease);
      fold(false);
    }
  } else if (section.kind == kv::snapshot_section::leases) {
    const auto leases = kv::decode_snapshot_leases(section.body);
    if (!leases) return false;
    for (const kv::lease_record& l : *leases)
      pending_.put(kind, l.id, static_cast<std::uint64_t>(l.ttl_s), l.granted, l.remaining_ms.has_value(),
                   l.remaining_ms.value_or(0));
  } else {
    pending_.put(kind, section.body);
  }
  fold(false);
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
void content_digest::fold(bool all) {
  if (!all && pending_.view().size() < folded_bytes) return;
  const hotstuff::bytes waiting = std::exchange(pending_, {}).take();
  std::span<const std::byte> rest = waiting;
  while (rest.size() >= folded_bytes || (all && !rest.empty())) {
    const auto piece = rest.first(std::min(rest.size(), folded_bytes));
    sum_ = tools_->hash(hotstuff::byte_writer().put(sum_, tools_->hash(piece)).view());
    bytes_ += piece.size();
    rest = rest.subspan(piece.size());
  }
  pending_.raw(rest);
}

storage::result<bool> content_digest::read_on(storage::snapshot_reader& file, std::size_t bytes_max) {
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
  fold(true);
  return {hotstuff::block_height(at.index.value()), hotstuff::epoch_number(at.term.value()), bytes_, sum_};
}

snapshot_source::snapshot_source(applier& state, const ledger_state* ledger)
    : store_(state.store(), state.members(),
             ledger != nullptr ? kv::snapshot_scope::comparable : kv::snapshot_scope::all) {
  if (ledger == nullptr) return;
  hotstuff::byte_writer w;
  ledger->book.write(w.put(ledger_version));
  ledger->held.write(w);
  if (ledger->has_quotas()) ledger->used.write(w);
  ledger_ = w.take();
}

void snapshot_source::next(wire::byte_buffer& out, std::size_t bytes_max) {
  if (!store_.done()) return store_.next(out, bytes_max);
  const auto piece = std::span(ledger_).subspan(given_, std::min(ledger_.size() - given_, ledger_piece_bytes));
  out.clear();
  kv::encode_snapshot_section(out, kv::snapshot_section::ledger, piece);
  given_ += piece.size();
}

bool member_progress::precedes(const loaded_snapshot& s) const {
  const ledger::book& next = s.ledger.book;
  if (!book) return bool(next.height());
  const hotstuff::committee& now = book->anchor().members;
  const hotstuff::committee& then = next.anchor().members;
  return next.height() > book->height() && next.last_epoch() >= now.epoch &&
         (then.epoch != now.epoch || then.seats == now.seats) && s.state.store->applied() >= last_entry;
}

storage::result<loaded_snapshot> snapshot_loader::finish(const std::string& path) {
  auto state = builder_.finish();
  if (!state) return state.error();
  hotstuff::byte_reader r(ledger_);
  r.require(r.next<std::uint16_t>() == ledger_version);
  std::optional<ledger::book> book = ledger::book::read(tools_, r);
  ledger::holdings held = ledger::holdings::read(r);
  ledger::usage used;
  if (book && book->in_force()->level >= ledger::quota_level) used = ledger::usage::read(r);
  if (!book || !r.whole())
    return storage::error(
        storage::error_code::version, path,
        "this version cannot read the snapshot's charter: start the version that the other members run");
  if (book->height().value() != mark_.index.value() || book->last_epoch().value() != mark_.term.value())
    return storage::error(storage::error_code::corrupt, path,
                          "the snapshot's header and content name different blocks");
  return loaded_snapshot{std::move(*state),
                         {.book = std::move(*book), .held = std::move(held), .used = std::move(used)}};
}

storage::result<bool> digest_verifier::read_on(storage::snapshot_reader& file, std::size_t bytes_max) {
  if (second_pass_) return load_on(bytes_max);
  if (auto more = sum_.read_on(file, bytes_max); !more || *more) return more;
  if (sum_.finish(file.info().mark) != wanted_)
    return storage::error(storage::error_code::not_found, {}, "the file is not the one that the members report");
  auto again = storage::snapshot_reader::open(files_, file.path());
  if (!again) return again.error();
  second_pass_ = std::move(*again);
  return true;
}

storage::result<bool> digest_verifier::load_on(std::size_t bytes_max) {
  if (auto more = loader_.read_on(*second_pass_, bytes_max); !more || *more) return more;
  auto loaded = loader_.finish(second_pass_->path());
  if (!loaded) return loaded.error();
  if (!own_.precedes(*loaded))
    return storage::error(storage::error_code::not_found, {}, "its state does not follow this member's state");
  loaded_ = std::move(*loaded);
  return false;
}

storage::result<kept_snapshot> write_common(const snapshot_place& place, const hotstuff::crypto& tools, applier& state,
                                            const ledger_state& ledger) {
  const storage::snapshot_info info = info_of(place, ledger.book, ledger.book.time_ms());
  auto writer = storage::snapshot_writer::create(place.files, place.directory, info);
  if (!writer) return writer.error();
  content_digest sum(tools);
  wire::byte_buffer block;
  for (snapshot_source source(state, &ledger); !source.done();) {
    source.next(block, ledger_piece_bytes);
    if (block.bytes().empty()) continue;
    (void)sum.add(block.bytes());
    if (auto written = (*writer)->append(block.bytes()); !written) return written.error();
  }
  const auto file = (*writer)->finish();
  if (!file) return file.error();
  return kept_snapshot{sum.finish(info.mark), file->bytes};
}

} // namespace quorumd::node
