#include "daemon/node/raft/snapshots/snapshot_installer.hpp"

#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"
#include "daemon/node/state/snapshots/state_load.hpp"

#include <algorithm>
#include <format>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

constexpr auto life_interval = std::chrono::seconds(1); // much less than a sender waits
constexpr auto silence_max = std::chrono::seconds(5);   // then a transfer no longer counts as in progress

storage::error outdated(const std::string& path) {
  return {storage::error_code::stopped, path, "the term of the leader that sends it is over"};
}

/// Whether the received store's history lacks the newest revision of this member's.
bool lacks_history(const kv::store& received, const kv::store& own) {
  const kv::timelines& theirs = received.timelines();
  const auto found = theirs.trace({own.timelines().of(own.current()), own.current()}, received.current()).is;
  const bool may_have_dropped = theirs.all().size() == kv::timelines::size_max;
  return found == kv::ancestry::verdict::forked || (found == kv::ancestry::verdict::foreign && !may_have_dropped);
}

bool lacks_history(const applier::state& received, const apply_queues& own) {
  const auto lacks_tenant = [&own](const applier::tenant_store& t) {
    const applier* const mine = own.find(t.id);
    // With another offset, the keyspace was loaded meanwhile, and has another store.
    return mine != nullptr && mine->index_offset() == t.index_offset && lacks_history(*t.store, mine->store());
  };
  return lacks_history(*received.store, own.find({})->store()) || std::ranges::any_of(received.tenants, lacks_tenant);
}

} // namespace

void snapshot_installer::take(node_id from, wire::snapshot_chunk c) {
  // Only the newest transfer of the newest leader is useful. Earlier chunks must not take its room.
  std::erase_if(arrived_, [&](const arrived& a) {
    return a.chunk.term < c.term || (a.from == from && a.chunk.transfer < c.transfer);
  });
  if (arrived_.size() >= snapshot_window_chunks_max) return; // the sender ignores its credits
  arrived_.push_back({from, std::move(c)});
  came_.set();
}

void snapshot_installer::peer_lost(node_id peer) {
  std::erase_if(arrived_, [peer](const arrived& a) { return a.from == peer; });
  if (peer != stock_for_) return;
  stock_for_ = node_id(); // the next sender hears about this node's blocks again
  came_.set();
}

void snapshot_installer::maintain() {
  if (has_useless()) came_.set();
  if (!life_ || turn_.loop.now() - life_->said < life_interval) return;
  life_->said = turn_.loop.now();
  credit(life_->to, life_->number, life_->offset, wire::snapshot_status::more, {});
  for (const arrived& a : arrived_) // the next transfer waits for the current job
    if (a.chunk.offset == 0) credit(a.from, a.chunk.transfer, 0, wire::snapshot_status::more, {});
}

std::optional<storage::space_claim> snapshot_installer::claim() const {
  if (!transfer_ || (!life_ && turn_.loop.now() - transfer_->heard > silence_max)) return std::nullopt;
  return storage::space_claim{.snapshot_bytes = std::max(transfer_->file->bytes(), transfer_->received),
                              .written_bytes = transfer_->received,
                              .is_writing = true};
}

coro::task<void> snapshot_installer::run() {
  co_await remove_useless(); // files from before the start
  for (;;) {
    co_await came_.wait();
    if (has_useless()) co_await remove_useless();
    while (!arrived_.empty()) {
      arrived next = std::move(arrived_.front());
      arrived_.pop_front();
      life_ = {.to = next.from, .number = next.chunk.transfer, .offset = 0, .said = turn_.loop.now()};
      co_await receive(std::move(next));
      life_.reset();
    }
    if (!transfer_ || !stock_for_) stock_.reset();
  }
}

coro::task<void> snapshot_installer::receive(arrived a) {
  wire::snapshot_chunk& c = a.chunk;
  if (passed(c.mark)) { // the log has caught up without it
    credit(a.from, c.transfer, c.total_bytes, wire::snapshot_status::done, {});
    co_return;
  }
  if (!transfer_ || transfer_->from != a.from || transfer_->number != c.transfer || transfer_->file->mark() != c.mark) {
    auto begun = co_await begin(a.from, c);
    if (!begun) {
      co_await refuse(a.from, c, begun.error());
      co_return;
    }
  }
  snapshot_transfer& file = *transfer_->file; // only this coroutine ends the transfer
  life_->offset = file.received();
  storage::result<void> went_well;
  if (c.known_bytes != 0 && c.offset <= file.received()) {
    went_well = co_await copy_known(c);
  } else if (c.offset <= file.received()) {
    auto write = [&file, &c] { return file.write(c); };
    const coro::time_point begun = turn_.loop.now();
    went_well = co_await folder_.on_worker(std::move(write));
    co_await pace_.after_piece(c.file_bytes(), turn_.loop.now() - begun);
  }
  transfer_->received = file.received();
  transfer_->heard = turn_.loop.now();
  if (went_well && !file.complete()) {
    credit(a.from, c.transfer, file.received(), wire::snapshot_status::more, {});
    co_return;
  }
  if (went_well) {
    stock_.reset();
    life_->offset = c.total_bytes;
    went_well = co_await finish(c.term, c.leader ? c.leader : a.from);
  }
  transfer_.reset();
  if (went_well) {
    distrusts_ = false;
    credit(a.from, c.transfer, c.total_bytes, wire::snapshot_status::done, {});
    co_return;
  }
  // Otherwise the file stays: the next sender need not send again what arrived.
  if (went_well.error().code != storage::error_code::stopped) {
    distrusts_ = true;
    unfinished_ = log_index();
  }
  co_await refuse(a.from, c, went_well.error());
}

coro::task<storage::result<void>> snapshot_installer::begin(node_id from, wire::snapshot_chunk c) {
  // Neither of these replaces the current transfer.
  if (c.term < core_.hard().term) co_return outdated(folder_.place.directory);
  if (c.offset != 0)
    co_return storage::error(storage::error_code::stopped, folder_.place.directory, "the transfer was given up");
  transfer_.reset();
  unfinished_ = c.mark.index;
  // An open file keeps its room after its removal, so do without old blocks on a full volume.
  const bool offers = !distrusts_ && wal_.accepting_puts() && is_up(peers_, from);
  stock_for_ = offers ? from : node_id();
  stock_.reset();
  const snapshot_place& place = folder_.place;
  const auto file = folder_.leftovers.shared(std::make_unique<snapshot_transfer>(place, c.mark, c.total_bytes));
  std::unique_ptr<storage::block_stock> stock;
  auto open = [&] {
    if (offers) // before the rest of another transfer is removed
      if (auto found = storage::block_stock::open(place.files, place.directory, place.group, c.mark.index))
        stock = std::move(*found);
    return file->open();
  };
  auto opened = co_await folder_.on_worker(std::move(open));
  if (stock) stock_ = folder_.leftovers.shared(std::move(stock));
  if (!opened) co_return opened;
  transfer_ = transfer{.from = from, .number = c.transfer, .file = file};
  if (stock_) co_await offer_stock();
  co_return storage::result<void>();
}

/// Tells the sender which blocks this node has.
coro::task<void> snapshot_installer::offer_stock() {
  for (bool more = true; more;) {
    auto find = [this] { return stock_->find_on(storage::block_looks); };
    auto found = co_await folder_.on_worker(std::move(find));
    if (!found) { // the whole snapshot is sent
      stock_.reset();
      co_return;
    }
    more = *found;
  }
  const std::vector<storage::block_head> heads = stock_->heads();
  for (std::size_t i = 0; i < heads.size(); i += wire::snapshot_known_max) {
    const auto begin = heads.begin() + static_cast<std::ptrdiff_t>(i);
    const std::size_t n = std::min(wire::snapshot_known_max, heads.size() - i);
    transport_.send(transfer_->from, wire::snapshot_known{.group = core_.group(),
                                                          .transfer = transfer_->number,
                                                          .blocks = {begin, begin + static_cast<std::ptrdiff_t>(n)}});
  }
}

/// Copies blocks that the sender left out from this node's other snapshots, one in each job.
coro::task<storage::result<void>> snapshot_installer::copy_known(const wire::snapshot_chunk& c) {
  snapshot_transfer& file = *transfer_->file; // only the caller ends the transfer
  std::uint64_t at = c.offset;
  for (std::span<const std::byte> heads = c.bytes.bytes; !heads.empty();
       heads = heads.subspan(sizeof(storage::block_head))) {
    const auto head = load_le<storage::block_head>(heads.data());
    auto copy = [this, &file, head, at]() -> storage::result<void> {
      if (stock_) return file.write(at, *stock_, head);
      return file.fail({storage::error_code::corrupt, {}, "blocks are left out that were not named"});
    };
    const coro::time_point begun = turn_.loop.now();
    auto copied = co_await folder_.on_worker(std::move(copy));
    if (!copied) co_return copied;
    const std::uint64_t bytes = storage::bytes_of_block(head);
    at += bytes;
    life_->offset = transfer_->received = file.received();
    co_await pace_.after_piece(bytes, turn_.loop.now() - begun);
  }
  if (at == c.offset + c.known_bytes) co_return storage::result<void>();
  auto fail = [&file]() -> storage::result<void> {
    return file.fail({storage::error_code::corrupt, {}, "blocks of another length are left out than was said"});
  };
  co_return co_await folder_.on_worker(std::move(fail));
}

/// Hands the snapshot to the core, unless the log catches up meanwhile.
coro::task<storage::result<void>> snapshot_installer::finish(quorumd::term term, node_id leader) {
  snapshot_transfer& file = *transfer_->file; // only the caller ends the transfer
  // A log that waits for space needs a segment to record the snapshot.
  auto seal = [&file, place = folder_.place,
               needed = wal_.waits_for_room() ? wal_.budget().segment_bytes : 0]() -> storage::result<void> {
    if (const auto free = place.files.free_bytes(place.directory); free && *free < needed)
      return file.fail({storage::error_code::no_space, place.directory, "the snapshot leaves no space for the log"});
    return file.seal();
  };
  auto sealed = co_await folder_.on_worker(std::move(seal));
  if (!sealed) co_return sealed;
  const auto verifier = folder_.leftovers.shared(std::make_unique<checksum_verifier>(store_options_));
  for (;;) {
    auto verify = [&] { return file.verify_on(*verifier, transfer_options_.slice_bytes); };
    auto more = co_await folder_.on_worker(std::move(verify));
    if (!more) co_return more.error();
    if (passed(file.mark())) co_return storage::result<void>();
    if (!*more) break;
    if (term < core_.hard().term) co_return outdated(folder_.place.directory); // the core refuses it
  }
  applier::state received = verifier->take_state();
  if (lacks_history(received, stores_)) {
    core_.withdraw();
    turn_.wake.set();
  }
  if (core_.has_withdrawn()) // a start would install a published snapshot
    co_return storage::error(storage::error_code::foreign, folder_.place.directory,
                             "the snapshot lacks writes that this member knows as committed");
  auto publish = [&file] { return file.publish(); };
  auto published = co_await folder_.on_worker(std::move(publish));
  if (passed(file.mark())) co_return storage::result<void>();
  if (!published) co_return published;
  unfinished_ = log_index();
  prepared_ = prepared_state{.mark = file.mark(), .state = std::move(received)};
  core_.step(leader, raft::install_snapshot{.term = term, .mark = file.mark()});
  // The file survives a crash, so the leader shall keep the log after it from now on.
  credit(transfer_->from, transfer_->number, file.bytes(), wire::snapshot_status::done, {});
  co_await hand_over();
  if (!state_.is_loading()) co_return storage::result<void>();

  auto whole = co_await load_state(file, store_options_, transfer_options_.slice_bytes, folder_.leftovers, turn_.fatal);
  if (!whole) co_return storage::error(storage::error_code::stopped, {}, "this member stops");
  prepared_ = prepared_state{.mark = file.mark(), .state = std::move(*whole), .write_number = 0};
  co_await hand_over();
  co_return storage::result<void>();
}

/// Waits until the prepared state was taken or dropped.
coro::task<void> snapshot_installer::hand_over() {
  turn_.wake.set();
  while (prepared_) co_await taken_.wait();
}

/// Removes snapshots and unfinished transfers that the log has passed. A file that cannot be removed now goes with the
/// next snapshot, or at the next start.
coro::task<void> snapshot_installer::remove_useless() {
  if (transfer_ && passed(transfer_->file->mark())) transfer_.reset();
  const log_index below = std::exchange(installed_, log_index());
  auto remove = [place = folder_.place, below, commit = core_.commit()]() -> storage::result<log_index> {
    if (below) {
      auto removed = storage::remove_snapshots_below(place.files, place.directory, place.group, below);
      if (!removed) return removed.error();
    }
    return storage::remove_received(place.files, place.directory, place.group, commit);
  };
  auto left = co_await folder_.on_worker(std::move(remove));
  unfinished_ = left ? *left : log_index();
  if (!left) turn_.observer.snapshot_failed(std::format("an old snapshot stays: {}", left.error().message()));
}

void snapshot_installer::installed(log_index index) {
  installed_ = index;
  came_.set();
}

void snapshot_installer::install(std::uint64_t write_number, const snapshot_mark& mark) {
  QUORUMD_INVARIANT(prepared_ && prepared_->mark == mark, "the core installs only the snapshot that was received");
  prepared_->write_number = write_number;
  replaced_.installing(mark);
}

std::optional<applier::state> snapshot_installer::take_installed(std::uint64_t persisted_number) {
  if (!prepared_ || !prepared_->write_number || *prepared_->write_number > persisted_number) return std::nullopt;
  taken_.set();
  return std::move(std::exchange(prepared_, std::nullopt)->state);
}

void snapshot_installer::drop_unwanted() {
  if (!prepared_ || prepared_->write_number) return;
  folder_.leftovers.discard(std::make_shared<applier::state>(std::move(prepared_->state)));
  prepared_.reset();
  taken_.set();
}

coro::task<void> snapshot_installer::refuse(node_id from, const wire::snapshot_chunk& c, storage::error e) {
  if (e.code == storage::error_code::no_space) wal_.report_no_space(e);
  const std::string why = std::format("receiving from {}: {}", state_.members().roster().name_of(from), e.message());
  // This version can never catch up.
  if (e.code == storage::error_code::version) turn_.fatal.fatal(coro::fatal_cause::version, why);
  if (e.code != storage::error_code::stopped) turn_.observer.snapshot_failed(why);
  credit(from, c.transfer, 0, wire::snapshot_status::refused, e.message());
  if (e.code == storage::error_code::no_space) co_await replaced_.make_way(c.mark, c.total_bytes);
}

void snapshot_installer::credit(node_id to, std::uint64_t number, std::uint64_t offset, wire::snapshot_status status,
                                std::string text) {
  transport_.send(
      to, wire::snapshot_credit{
              .group = core_.group(), .transfer = number, .offset = offset, .status = status, .text = std::move(text)});
}

} // namespace quorumd::node
