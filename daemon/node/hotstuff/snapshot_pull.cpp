#include "daemon/node/hotstuff/snapshot_pull.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

namespace quorumd::node {
namespace {

constexpr std::size_t read_slice_bytes = std::size_t{4} * 1024 * 1024;
constexpr int pieces_a_patience = 8;
constexpr auto loan_time = std::chrono::seconds(30);

storage::error bad_source(const std::string& what) {
  return {storage::error_code::not_found, {}, what};
}

} // namespace

void snapshot_pull::begin(const vouched_snapshot& v, member_progress own) {
  QUORUMD_INVARIANT(!busy_, "a member pulls one snapshot at a time");
  if (v.sources.empty()) return;
  const auto& [source, file_bytes] =
      v.sources[(context_.options.self.boot.value() / 2 + attempts_++) % v.sources.size()];
  patience_ = context_.options.timeout * (2 << std::min<std::size_t>(failures_ / v.sources.size(), 5));
  busy_ = true;
  context_.tasks.spawn(run({source, {v.summary, file_bytes}, std::move(own)}));
}

void snapshot_pull::take(node_id from, snapshot_piece p) {
  if (!awaited_ || awaited_->source != from || awaited_->of.height != p.of.height || awaited_->of.offset != p.of.offset)
    return;
  awaited_->bytes = std::move(p.bytes);
  came_.set();
}

void snapshot_pull::maintain() {
  if (!awaited_ || awaited_->bytes || (context_.now() < awaited_->until && lanes_.is_connected(awaited_->source)))
    return;
  awaited_->bytes.emplace();
  came_.set();
}

coro::task<storage::result<void>> snapshot_pull::receive(attempt* a) {
  coro::worker& worker = context_.outside.snapshot_worker;
  const snapshot_place& place = context_.outside.snapshots;
  const snapshot_summary& s = a->wanted.summary;
  auto create = [&]() -> storage::result<std::unique_ptr<storage::snapshot_receiver>> {
    // The files of two members differ, so no transfer continues another.
    if (auto removed = storage::remove_received(place.files, place.directory, place.group, log_index(number_max));
        !removed)
      return removed.error();
    return storage::snapshot_receiver::create(place.files, place.directory, place.cluster, place.group,
                                              log_index(s.height.value()), term(s.epoch.value()), a->wanted.file_bytes);
  };
  auto created = co_await coro::run_on(worker, context_.loop, std::move(create));
  if (!created) co_return created.error();
  a->file = context_.leftovers().shared(std::move(*created));
  // A source must also keep up a rate. Otherwise a liar could stretch the transfer for hours.
  coro::time_point until = context_.now() + patience_;
  for (std::uint64_t offset = 0; offset < a->wanted.file_bytes; until += patience_ / pieces_a_patience) {
    awaited_ = {a->source, {s.height, offset}, std::min(until, context_.now() + patience_)};
    lanes_.send({&a->source, 1}, encode_side(awaited_->of), wire::traffic::control);
    while (!awaited_->bytes) co_await came_.wait();
    const hotstuff::bytes piece = std::move(*std::exchange(awaited_, std::nullopt)->bytes);
    if (piece.size() != std::min<std::uint64_t>(snapshot_piece_bytes, a->wanted.file_bytes - offset))
      co_return bad_source("a piece did not come in time");
    auto store = [&] { return a->file->write(offset, piece); };
    auto written = co_await coro::run_on(worker, context_.loop, std::move(store));
    if (!written) co_return written;
    offset += piece.size();
  }
  co_return storage::result<void>();
}

coro::task<storage::result<void>> snapshot_pull::check_and_load(attempt* a) {
  coro::worker& worker = context_.outside.snapshot_worker;
  auto seal = [&] { return a->file->seal(); };
  auto sealed = co_await coro::run_on(worker, context_.loop, std::move(seal));
  if (!sealed) co_return sealed.error();
  const auto file = context_.leftovers().shared(std::move(*sealed));
  content_digest sum(*context_.options.keys);
  storage::result<bool> more = true;
  while (more && *more) {
    auto hash = [&] { return sum.read_on(*file, read_slice_bytes); };
    more = co_await coro::run_on(worker, context_.loop, std::move(hash));
  }
  if (!more) co_return more.error();
  if (sum.finish(file->info().mark) != a->wanted.summary)
    co_return bad_source("the file is not the one that the members report");

  auto open = [&] { return storage::snapshot_reader::open(context_.outside.snapshots.files, file->path()); };
  auto again = co_await coro::run_on(worker, context_.loop, std::move(open));
  if (!again) co_return again.error();
  const auto loader =
      context_.leftovers().shared(std::make_unique<snapshot_loader>(*context_.options.keys, context_.options.store));
  for (more = true; more && *more;) {
    auto build = [&] { return loader->read_on(**again, read_slice_bytes); };
    more = co_await coro::run_on(worker, context_.loop, std::move(build));
  }
  if (!more) co_return more.error();
  auto finish = [&]() -> storage::result<void> {
    auto loaded = loader->finish(file->path());
    if (!loaded) return loaded.error();
    if (!a->own.precedes(*loaded)) return bad_source("its state does not follow this member's state");
    a->loaded = std::move(*loaded);
    const auto published = a->file->publish(*file);
    if (!published) return published.error();
    const snapshot_place& place = context_.outside.snapshots;
    (void)storage::remove_snapshots_below(place.files, place.directory, place.group, published->info.mark.index);
    return {};
  };
  co_return co_await coro::run_on(worker, context_.loop, std::move(finish));
}

coro::task<void> snapshot_pull::run(attempt a) {
  storage::result<void> got = co_await receive(&a);
  if (got) got = co_await check_and_load(&a);
  if (got) {
    failures_ = 0;
    installed_(std::move(*a.loaded), a.wanted);
  } else {
    ++failures_;
    context_.observer.ordering_trouble("the snapshot of another member is useless, so the next member is asked: " +
                                       got.error().message());
    co_await context_.loop.timers().sleep_for(context_.options.timeout / 4);
  }
  busy_ = false;
  context_.wake.set();
}

void snapshot_lender::take(node_id from, const piece_request& r) {
  loan& l = loans_[from];
  l.asked = context_.now();
  if (context_.outside.transport.room(from) != 0 && !std::exchange(l.busy, true)) context_.tasks.spawn(serve(from, r));
}

coro::task<void> snapshot_lender::serve(node_id to, piece_request r) {
  const std::shared_ptr<storage::snapshot_reader> earlier = loans_[to].file;
  const auto is_wanted = [&](const storage::snapshot_reader* f) {
    return f != nullptr && f->info().mark.index.value() == r.height.value();
  };
  std::unique_ptr<storage::snapshot_reader> opened;
  auto read = [&] {
    const snapshot_place& place = context_.outside.snapshots;
    if (!is_wanted(earlier.get()))
      if (auto newest = storage::open_newest_snapshot(place.files, place.directory, place.group))
        opened = std::move(*newest);
    storage::snapshot_reader* const file = opened ? opened.get() : earlier.get();
    hotstuff::bytes piece(is_wanted(file) && r.offset < file->bytes() ? snapshot_piece_bytes : 0);
    const auto got = piece.empty() ? storage::result<std::size_t>(0) : file->read_raw(r.offset, piece);
    piece.resize(got ? *got : 0);
    return piece;
  };
  hotstuff::bytes piece = co_await coro::run_on(context_.outside.snapshot_worker, context_.loop, std::move(read));
  loan& l = loans_[to];
  l.busy = false;
  if (opened) l.file = context_.leftovers().shared(std::move(opened));
  snapshot_traffic& sent = context_.stages.metrics().snapshots_sent;
  sent.file_bytes += piece.size();
  sent.wire_bytes += piece.size();
  lanes_.send({&to, 1}, encode_side(snapshot_piece{r, std::move(piece)}), wire::traffic::bulk);
}

void snapshot_lender::maintain() {
  std::erase_if(loans_, [&](const auto& l) { return !l.second.busy && context_.now() - l.second.asked > loan_time; });
}

} // namespace quorumd::node
