#include "daemon/node/hotstuff/state_saver.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/hotstuff/chain_log.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::node {

void state_saver::begin(storage::snapshot_info info, const ledger_state* ledger) {
  QUORUMD_INVARIANT(!busy_, "a saver writes one snapshot at a time");
  busy_ = true;
  abandoned_ = false;
  source_.emplace(state_, ledger, &memory_.spared());
  std::optional<content_digest> sum;
  if (ledger != nullptr) sum.emplace(keys_, ledger->book.in_force()->level);
  turn_.tasks.spawn(run(std::move(info), std::move(sum)));
}

void state_saver::abandon() {
  abandoned_ = true;
  source_.reset();
  changed_.set();
}

void state_saver::discard() {
  if (busy_ || !saved_) return;
  busy_ = true;
  turn_.tasks.spawn(remove(std::exchange(saved_, {})));
}

coro::task<void> state_saver::remove(log_index last) {
  auto job = [&] {
    return storage::remove_snapshots_below(folder_.place.files, folder_.place.directory, folder_.place.group,
                                           last.next());
  };
  const auto removed = co_await folder_.on_worker(std::move(job));
  busy_ = false;
  if (!removed) turn_.observer.snapshot_failed(std::format("an old snapshot stays: {}", removed.error().message()));
}

bool state_saver::hurries() const {
  return busy_ && memory_.hurries_snapshots();
}

coro::task<storage::result<void>> state_saver::write(storage::snapshot_writer* to, content_digest* sum) {
  while (source_ && !source_->done()) {
    const coro::time_point begun = turn_.loop.now();
    source_->next(block_, slice_bytes_);
    turn_.stages.metrics().snapshot_slice.record(turn_.loop.now() - begun);
    turn_.loop.worked(source_->visits());
    if (hurries()) {
      to->hurry();
      turn_.wake.set(); // for the entries that wait for this progress
    }
    auto append = [to, sum, block = block_.bytes()]() -> storage::result<void> {
      if (sum != nullptr) (void)sum->add(block);
      return block.empty() ? storage::result<void>() : to->append(block);
    };
    auto appended = co_await folder_.on_worker(std::move(append));
    if (!appended) co_return appended.error();
    co_await pace_.after_piece(block_.bytes().size(), turn_.loop.now() - begun);
  }
  co_return storage::result<void>();
}

coro::task<void> state_saver::run(storage::snapshot_info info, std::optional<content_digest> sum) {
  auto create = [&] { return storage::snapshot_writer::create(folder_.place.files, folder_.place.directory, info); };
  auto writer = co_await folder_.on_worker(std::move(create));
  const bool is_common = sum.has_value();
  storage::result<void> written;
  if (writer)
    written = co_await write(writer->get(), sum ? &*sum : nullptr);
  else
    written = writer.error();
  source_.reset();
  while (written && !abandoned_ && is_common && log_.durable().value() < info.mark.index.value())
    co_await changed_.wait();
  auto finish = [&, wanted = !abandoned_]() -> storage::result<kept_snapshot> {
    const auto file = writer ? std::move(*writer) : nullptr;
    if (!written) return written.error();
    if (!wanted) return kept_snapshot();
    const auto published = file->finish();
    if (!published) return published.error();
    (void)storage::remove_snapshots_below(folder_.place.files, folder_.place.directory, folder_.place.group,
                                          info.mark.index); // the next one tries again
    return kept_snapshot{sum ? sum->finish(info.mark) : snapshot_summary(), published->bytes};
  };
  const auto kept = co_await folder_.on_worker(std::move(finish));
  busy_ = false;
  if (kept) saved_ = std::max(saved_, info.mark.index);
  if (!kept) turn_.observer.snapshot_failed(kept.error().message());
  if (!kept && kept.error().code == storage::error_code::no_space) wal_.report_no_space(kept.error());
  if (!abandoned_) last_failure_ = kept ? "" : kept.error().message();
  if (!abandoned_ && kept && is_common) owner_.taken(*kept);
  turn_.wake.set();
}

} // namespace quorumd::node
