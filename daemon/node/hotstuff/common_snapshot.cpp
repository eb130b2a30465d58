#include "daemon/node/hotstuff/common_snapshot.hpp"

#include "daemon/kv/codec/snapshot_codec.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::size_t ledger_piece_bytes = std::size_t{256} * 1024;
constexpr std::uint16_t ledger_version = 1;

} // namespace

snapshot_mark plain_mark(std::uint64_t index, std::uint64_t of_term) {
  return {log_index(index), term(of_term), {.voters = {node_id(1)}, .outgoing = {}, .learners = {}}};
}

storage::snapshot_info info_of(const snapshot_place& place, const ledger::book& b, std::uint64_t unix_ms) {
  return {place.cluster, place.group, plain_mark(b.height().value(), b.last_epoch().value()), unix_ms};
}

snapshot_source::snapshot_source(applier& state, const ledger_state* ledger, kv::spared_meter* meter)
    : store_(state.store(), state.members(),
             ledger != nullptr ? kv::snapshot_scope::comparable : kv::snapshot_scope::all, meter) {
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
  if (matches_) return load_on(bytes_max);
  if (auto more = sum_.read_on(later_pass_ ? *later_pass_ : file, bytes_max); !more || *more) return more;
  matches_ = sum_.finish(file.info().mark) == wanted_;
  if (!matches_ && level_ == ledger::first_level)
    return storage::error(storage::error_code::not_found, {}, "the file is not the one that the members report");
  if (!matches_) sum_ = content_digest(tools_, --level_);
  auto again = storage::snapshot_reader::open(files_, file.path());
  if (!again) return again.error();
  later_pass_ = std::move(*again);
  return true;
}

storage::result<bool> digest_verifier::load_on(std::size_t bytes_max) {
  if (auto more = loader_.read_on(*later_pass_, bytes_max); !more || *more) return more;
  auto loaded = loader_.finish(later_pass_->path());
  if (!loaded) return loaded.error();
  if (own_ != nullptr && !own_->precedes(*loaded))
    return storage::error(storage::error_code::not_found, {}, "its state does not follow this member's state");
  loaded_ = std::move(*loaded);
  return false;
}

storage::result<loaded_snapshot> load_common(storage::file_system& files, const std::string& path,
                                             const hotstuff::crypto& tools, const kv::options& store,
                                             const storage::snapshot_progress& progress) {
  const auto file = storage::snapshot_reader::open(files, path);
  if (!file) return file.error();
  snapshot_loader loader(tools, store);
  for (storage::result<bool> more = true; *more;) {
    more = loader.read_on(**file, ledger_piece_bytes);
    if (!more) return more.error();
    if (progress) progress((*file)->position(), (*file)->bytes());
  }
  return loader.finish(path);
}

storage::result<kept_snapshot> write_common(const snapshot_place& place, const hotstuff::crypto& tools, applier& state,
                                            const ledger_state& ledger) {
  const storage::snapshot_info info = info_of(place, ledger.book, ledger.book.time_ms());
  auto writer = storage::snapshot_writer::create(place.files, place.directory, info);
  if (!writer) return writer.error();
  content_digest sum(tools, ledger.book.in_force()->level);
  wire::byte_buffer block;
  for (snapshot_source source(state, &ledger); !source.done();) {
    source.next(block, ledger_piece_bytes);
    if (block.bytes().empty()) continue;
    if (!sum.add(block.bytes())) // no later start could read the file
      return storage::error(storage::error_code::foreign, place.directory, "no HotStuff member can have this state");
    if (auto written = (*writer)->append(block.bytes()); !written) return written.error();
  }
  const auto file = (*writer)->finish();
  if (!file) return file.error();
  return kept_snapshot{sum.finish(info.mark), file->bytes};
}

} // namespace quorumd::node
