#include "daemon/node/hotstuff/snapshot_pull.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/state/snapshots/state_load.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <string>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::size_t read_slice_bytes = std::size_t{4} * 1024 * 1024;
constexpr int pieces_a_patience = 8;
constexpr auto loan_time = std::chrono::seconds(30);

} // namespace

void snapshot_pull::begin(const vouched_snapshot& v, std::optional<member_progress> own) {
  QUORUMD_INVARIANT(!busy_, "a member pulls one snapshot at a time");
  if (v.sources.empty()) return;
  const auto& [source, file_bytes] = v.sources[(identity_.boot.value() / 2 + attempts_++) % v.sources.size()];
  patience_ = timeout_ * (2 << std::min<std::size_t>(failures_ / v.sources.size(), 5));
  busy_ = true;
  turn_.tasks.spawn(run({source, {v.summary, file_bytes}, std::move(own)}));
}

void snapshot_pull::take(node_id from, snapshot_piece p) {
  if (!awaited_ || awaited_->source != from || awaited_->of.height != p.of.height || awaited_->of.offset != p.of.offset)
    return;
  awaited_->bytes = std::move(p.bytes);
  came_.set();
}

void snapshot_pull::maintain() {
  if (!awaited_ || awaited_->bytes || (turn_.loop.now() < awaited_->until && lanes_.is_connected(awaited_->source)))
    return;
  awaited_->bytes.emplace();
  came_.set();
}

coro::task<storage::result<void>> snapshot_pull::receive(attempt* a) {
  const snapshot_place& place = folder_.place;
  const snapshot_summary& s = a->wanted.summary;
  a->file = folder_.leftovers.shared(
      std::make_unique<snapshot_transfer>(place, plain_mark(s.height.value(), s.epoch.value()), a->wanted.file_bytes));
  auto create = [&]() -> storage::result<void> {
    // The files of two members differ, so no transfer continues another.
    if (auto removed = storage::remove_received(place.files, place.directory, place.group, log_index(number_max));
        !removed)
      return removed.error();
    return a->file->open();
  };
  auto created = co_await folder_.on_worker(std::move(create));
  if (!created) co_return created.error();
  // A source must also keep up a rate. Otherwise a liar could stretch the transfer for hours.
  coro::time_point until = turn_.loop.now() + patience_;
  for (std::uint64_t offset = 0; offset < a->wanted.file_bytes; until += patience_ / pieces_a_patience) {
    awaited_ = {a->source, {s.height, offset}, std::min(until, turn_.loop.now() + patience_)};
    lanes_.send({&a->source, 1}, encode_side(awaited_->of), wire::traffic::control);
    while (!awaited_->bytes) co_await came_.wait();
    const hotstuff::bytes piece = std::move(*std::exchange(awaited_, std::nullopt)->bytes);
    if (piece.size() != std::min<std::uint64_t>(snapshot_piece_bytes, a->wanted.file_bytes - offset))
      co_return storage::error(storage::error_code::not_found, {}, "a piece did not come in time");
    auto store = [&] { return a->file->write(offset, piece); };
    auto written = co_await folder_.on_worker(std::move(store));
    if (!written) co_return written;
    offset += piece.size();
  }
  co_return storage::result<void>();
}

coro::task<storage::result<void>> snapshot_pull::verify_and_install(attempt* a) {
  auto seal = [&] { return a->file->seal(); };
  auto sealed = co_await folder_.on_worker(std::move(seal));
  if (!sealed) co_return sealed.error();
  const snapshot_place& place = folder_.place;
  const auto verifier = folder_.leftovers.shared(std::make_unique<digest_verifier>(
      place.files, keys_, store_options_, a->wanted.summary, a->own ? &*a->own : nullptr));
  for (storage::result<bool> more = true; *more;) {
    auto verify = [&] { return a->file->verify_on(*verifier, read_slice_bytes); };
    more = co_await folder_.on_worker(std::move(verify));
    if (!more) co_return more.error();
  }
  auto publish = [&] {
    auto done = a->file->publish();
    if (done) (void)storage::remove_snapshots_below(place.files, place.directory, place.group, a->file->mark().index);
    return done;
  };
  auto published = co_await folder_.on_worker(std::move(publish));
  if (published && a->own) owner_.install(verifier->take_state(), a->wanted);
  if (published && !a->own) owner_.replaced(a->wanted);
  if (!published || !state_.is_loading()) co_return published;
  turn_.wake.set();
  auto whole = co_await load_state(*a->file, store_options_, read_slice_bytes, folder_.leftovers, turn_.fatal);
  if (whole) owner_.complete(std::move(*whole));
  co_return published;
}

coro::task<void> snapshot_pull::run(attempt a) {
  storage::result<void> got = co_await receive(&a);
  if (got) got = co_await verify_and_install(&a);
  if (got) {
    failures_ = 0;
  } else {
    ++failures_;
    turn_.observer.ordering_trouble(std::format(
        "the snapshot of another member is useless, so the next member is asked: {}", got.error().message()));
    co_await turn_.loop.timers().sleep_for(timeout_ / 4);
  }
  busy_ = false;
  turn_.wake.set();
}

void snapshot_lender::take(node_id from, const piece_request& r) {
  loan& l = loans_[from];
  l.asked = turn_.loop.now();
  if (transport_.room(from) != 0 && !std::exchange(l.busy, true)) turn_.tasks.spawn(serve(from, r));
}

coro::task<void> snapshot_lender::serve(node_id to, piece_request r) {
  const std::shared_ptr<storage::snapshot_reader> earlier = loans_[to].file;
  const auto is_wanted = [&](const storage::snapshot_reader* f) {
    return f != nullptr && f->info().mark.index.value() == r.height.value();
  };
  std::unique_ptr<storage::snapshot_reader> opened;
  auto read = [&] {
    const snapshot_place& place = folder_.place;
    if (r.offset == 0 || !is_wanted(earlier.get())) // the earlier file may have been damaged
      if (auto newest = storage::open_newest_snapshot(place.files, place.directory, place.group))
        opened = std::move(*newest);
    storage::snapshot_reader* const file = opened ? opened.get() : earlier.get();
    hotstuff::bytes piece(is_wanted(file) && r.offset < file->bytes() ? snapshot_piece_bytes : 0);
    const auto got = piece.empty() ? storage::result<std::size_t>(0) : file->read_raw(r.offset, piece);
    piece.resize(got ? *got : 0);
    return piece;
  };
  hotstuff::bytes piece = co_await folder_.on_worker(std::move(read));
  loan& l = loans_[to];
  l.busy = false;
  if (opened) l.file = folder_.leftovers.shared(std::move(opened));
  snapshot_traffic& sent = turn_.stages.metrics().snapshots_sent;
  sent.file_bytes += piece.size();
  lanes_.send({&to, 1}, encode_side(snapshot_piece{r, std::move(piece)}), wire::traffic::bulk);
}

void snapshot_lender::maintain() {
  std::erase_if(loans_, [&](const auto& l) { return !l.second.busy && turn_.loop.now() - l.second.asked > loan_time; });
}

} // namespace quorumd::node
