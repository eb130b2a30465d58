#include "daemon/node/raft/snapshots/snapshot_sender.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/state/snapshots/snapshot_chunks.hpp"
#include "daemon/node/state/snapshots/witness.hpp"

#include <algorithm>
#include <deque>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::node {
namespace {
constexpr auto stall_limit = std::chrono::seconds(20);
constexpr auto report_interval = std::chrono::seconds(1);
constexpr coro::duration refusal_pause_least = std::chrono::milliseconds(100);
constexpr coro::duration refusal_pause_most = std::chrono::seconds(10);
} // namespace

snapshot_sender::snapshot_sender(const turn_context& turn, const snapshot_transfer_options& transfer_options,
                                 raft::core& core, const raft::soft_state& soft, wire::peer_sender& transport,
                                 const snapshot_folder& folder, const apply_queues& stores,
                                 const std::vector<node_id>& witnesses, snapshot_taker& taker,
                                 installed_followers& installed)
    : turn_(turn)
    , transfer_options_(transfer_options)
    , core_(core)
    , soft_(soft)
    , transport_(transport)
    , folder_(folder)
    , stores_(stores)
    , taker_(taker)
    , installed_(installed)
    , witnesses_(witnesses) {
  const snapshot_transfer_options& o = transfer_options;
  QUORUMD_INVARIANT(o.chunk_bytes != 0 && o.chunk_bytes <= wire::snapshot_chunk_bytes_max && o.window_bytes != 0 &&
                        o.window_bytes <= o.chunk_bytes * snapshot_window_chunks_max,
                    "a receiver has room for the chunks of a window");
}

void snapshot_sender::start(node_id to, quorumd::term term) {
  const auto found = transfers_.find(to);
  if (found == transfers_.end())
    begin(to, term);
  else
    found->second->awaited = true; // when it ends, the core asks again if necessary
}

void snapshot_sender::start(node_id leader, const wire::snapshot_order& o) {
  if (turn_.tasks.cancelled()) return; // this node stops: the leader hears that when the stream ends
  const bool busy = transfers_.contains(o.to);
  const bool leads = o.term == core_.hard().term && leader == core_.soft().leader;
  if (!busy && leads && !core_.settings().witness) {
    begin(o.to, o.term, leader, o.number, o.at_least);
    return;
  }
  transport_.send(leader,
                  wire::snapshot_report{.group = core_.group(),
                                        .number = o.number,
                                        .status = wire::report_status::failed,
                                        .text = busy ? "it sends it one already" : "it does not know this leader"});
}

std::shared_ptr<snapshot_sender::transfer> snapshot_sender::begin(node_id to, quorumd::term term, node_id leader,
                                                                  std::uint64_t order, log_index at_least) {
  auto t = std::make_shared<transfer>(turn_.loop);
  t->number = next_number_++;
  t->term = term;
  t->leader = leader;
  t->awaited = !leader;
  t->order = order;
  t->at_least = at_least;
  t->pinned = core_.first_index().prev();
  transfers_.emplace(to, t);
  installed_.sending(to);
  turn_.tasks.spawn(send(to, t)); // runs until it first waits, which may be its end
  return t;
}

void snapshot_sender::report(const transfer& t, wire::report_status status, std::string text) {
  transport_.send(t.leader, wire::snapshot_report{
                                .group = core_.group(), .number = t.order, .status = status, .text = std::move(text)});
}

void snapshot_sender::offer(node_id to, quorumd::term term, log_index at_least) {
  if (turn_.tasks.cancelled()) return;
  const auto there = transfers_.find(to);
  const std::shared_ptr<transfer> t = there == transfers_.end() ? begin(to, term) : there->second;
  if (t->mark.index == log_index()) t->at_least = std::max(t->at_least, at_least);
}

coro::task<void> snapshot_sender::send(node_id to, std::shared_ptr<transfer> t) {
  while (damaged_ && !t->failed) co_await t->changed.wait(); // another one is being taken
  const coro::time_point began = turn_.loop.now();
  co_await send_file(to, *t);
  const bool success = t->done && !t->failed;
  transfers_.erase(to);
  if (success) back_offs_.erase(to);
  if (t->refused && !t->failed) note_refusal(to, turn_.loop.now() - began);
  if (success && !t->leader) installed_.installed(to, t->mark.index);
  if (t->leader) report(*t, success ? wire::report_status::done : wire::report_status::failed, t->why);
  if (t->awaited) core_.snapshot_sent(to, success, t->mark.index);
  turn_.observer.snapshot_send_ended(to, t->mark.index, success ? "" : t->why);
  turn_.wake.set();
}

/// The pause doubles. It may grow beyond its usual limit if each attempt is long.
void snapshot_sender::note_refusal(node_id by, coro::duration took) {
  back_off& b = back_offs_[by];
  b.pause = std::clamp(2 * b.pause, refusal_pause_least, std::max(refusal_pause_most, 4 * took));
  b.until = turn_.loop.now() + b.pause;
}

bool snapshot_sender::backs_off(node_id from) const {
  const auto found = back_offs_.find(from);
  return found != back_offs_.end() && turn_.loop.now() < found->second.until;
}

coro::task<void> snapshot_sender::send_file(node_id to, transfer& t) {
  if (t.failed) co_return;
  if (!turn_.admitted.corrupt().empty()) {
    fail(t, "this node's state differs from that of the other members");
    co_return;
  }
  open_reader reader = co_await open(to, t);
  if (!reader && t.leader && !t.failed) {
    co_await wait_for_newer(t);
    if (!t.failed) reader = co_await open(to, t);
  }
  if (!reader || t.failed) co_return;
  turn_.observer.snapshot_sending(to, t.mark.index);
  co_await send_chunks(to, t, *reader);
  // A receiver finds damage only at the end. It refuses earlier if its disk is full.
  if (t.refused && t.sent == t.total) co_await check_own(t, *reader);
}

coro::task<snapshot_sender::open_reader> snapshot_sender::open(node_id to, transfer& t) {
  auto open = [place = folder_.place, witness = is_witness(to)] {
    if (witness) return open_for_witness(place);
    return storage::open_newest_snapshot(place.files, place.directory, place.group);
  };
  auto opened = co_await folder_.on_worker(std::move(open));
  t.renewals = renewals_;
  if (!opened && opened.error().code == storage::error_code::not_found && !core_.first_index().prev()) {
    demand_newer(t, "this node has not taken one yet");
    co_return nullptr;
  }
  if (!opened) {
    found_damaged(t, opened.error());
    co_return nullptr;
  }
  open_reader reader = folder_.leftovers.shared(std::move(*opened)); // the file may be removed meanwhile
  t.mark = reader->info().mark;
  t.total = reader->bytes();
  if (t.mark.index < core_.first_index().prev()) {
    found_damaged(t, storage::error(storage::error_code::corrupt, folder_.place.directory,
                                    "the snapshot before the log's beginning is damaged or gone"));
    co_return nullptr;
  }
  if (t.mark.index < t.at_least) {
    demand_newer(t, std::format("the newest one ends at index {}, and one that goes to {} is wanted",
                                t.mark.index.value(), t.at_least.value()));
    co_return nullptr;
  }
  t.pinned = t.mark.index;
  co_return reader;
}

/// A delegate waits once for the next snapshot. Other transfers fail, and their receivers ask again.
void snapshot_sender::demand_newer(transfer& t, std::string why) {
  taker_.take_now();
  if (!t.leader || std::exchange(t.waits_for_newer, true)) fail(t, std::move(why));
}

/// Waits for the next snapshot, which maintain() demands.
coro::task<void> snapshot_sender::wait_for_newer(transfer& t) {
  while (t.renewals == renewals_ && !t.failed) co_await t.changed.wait();
}

coro::task<void> snapshot_sender::send_chunks(node_id to, transfer& t, storage::snapshot_reader& reader) {
  std::uint64_t& offset = t.sent;
  known_blocks known(reader.blocks());
  std::deque<std::uint64_t> under_way; // the ends of the chunks
  while (!t.ended()) {
    offset = std::max(offset, t.credited); // the receiver may have a part from an earlier transfer
    while (!under_way.empty() && under_way.front() <= t.credited) under_way.pop_front();
    if (offset >= t.total || offset - t.credited >= transfer_options_.window_bytes ||
        under_way.size() == snapshot_window_chunks_max) {
      if (!t.waits_since) t.waits_since = turn_.loop.now();
      co_await t.changed.wait();
      continue;
    }
    t.waits_since.reset();
    auto read = [&reader, &known, offset, at_most = transfer_options_.chunk_bytes, heads = std::exchange(t.known, {})] {
      known.add(heads);
      return read_part(reader, offset, at_most, known);
    };
    auto next = co_await folder_.on_worker(std::move(read));
    if (!next) {
      found_damaged(t, next.error());
      break;
    }
    if (next->file_bytes == 0) continue;
    const std::uint64_t at = std::exchange(offset, offset + next->file_bytes);
    under_way.push_back(offset);
    snapshot_traffic& sent = turn_.stages.metrics().snapshots_sent;
    (next->known ? sent.known_bytes : sent.file_bytes) += next->file_bytes;
    transport_.send(to, wire::snapshot_chunk{.group = core_.group(),
                                             .term = t.term,
                                             .leader = t.leader,
                                             .mark = t.mark,
                                             .transfer = t.number,
                                             .offset = at,
                                             .total_bytes = t.total,
                                             .last = offset == t.total,
                                             .bytes = std::move(next->bytes),
                                             .known_bytes = next->known ? next->file_bytes : 0});
  }
  t.waits_since.reset();
}

/// Checks this node's own file, a slice in each job, because others need the worker, too.
coro::task<void> snapshot_sender::check_own(transfer& t, storage::snapshot_reader& reader) {
  for (bool more = true; more && !t.failed;) {
    auto check = [&reader, bytes = transfer_options_.slice_bytes] { return reader.check_on(bytes); };
    auto checked = co_await folder_.on_worker(std::move(check));
    if (!checked) found_damaged(t, checked.error());
    more = checked && *checked;
  }
}

void snapshot_sender::take(node_id from, const wire::snapshot_credit& credit) {
  if (credit.status == wire::snapshot_status::wanted) {
    // An election may need the asker's vote. So without a leader, any member that has applied enough answers.
    const log_index at_least(credit.offset);
    const bool stands_in = !soft_.leader && !core_.settings().witness && stores_.reached() >= at_least;
    if (soft_.leads() || stands_in) offer(from, soft_.term, at_least);
    return;
  }
  const auto found = transfers_.find(from);
  if (found == transfers_.end() || found->second->number != credit.transfer) return;
  transfer& t = *found->second;
  if (t.waits_since) t.waits_since = turn_.loop.now();
  switch (credit.status) {
  case wire::snapshot_status::more:
    t.credited = std::min(std::max(t.credited, credit.offset), t.total);
    break;
  case wire::snapshot_status::done:
    t.done = true;
    break;
  case wire::snapshot_status::refused:
    t.refused = true;
    t.why = credit.text;
    break;
  case wire::snapshot_status::wanted: // belongs to no transfer
    return;
  }
  t.changed.set();
}

void snapshot_sender::take(node_id from, wire::snapshot_known known) {
  const auto found = transfers_.find(from);
  if (found == transfers_.end() || found->second->number != known.transfer) return;
  std::vector<storage::block_head>& all = found->second->known;
  if (all.size() + known.blocks.size() > storage::block_stock::blocks_max) return; // more than a receiver may name
  all.insert(all.end(), known.blocks.begin(), known.blocks.end());
}

void snapshot_sender::peer_lost(node_id peer) {
  back_offs_.erase(peer);
  const auto found = transfers_.find(peer);
  if (found != transfers_.end()) fail(*found->second, "the stream to it broke");
}

void snapshot_sender::stop_all(const std::string& why) {
  for (auto& [to, t] : transfers_) fail(*t, why);
}

void snapshot_sender::maintain() {
  if (damaged_) taker_.take_now();
  const coro::time_point now = turn_.loop.now();
  const bool report_due = now - reported_ >= report_interval;
  if (report_due) reported_ = now;
  for (auto& [to, t] : transfers_) {
    if (t->leader && report_due) report(*t, wire::report_status::under_way);
    if (t->waits_for_newer && t->renewals == renewals_) {
      if (taker_.last_failure().empty())
        taker_.take_now(); // the last demand may have come too early
      else
        fail(*t, taker_.last_failure());
    }
    if (t->waits_since && now - *t->waits_since > stall_limit) fail(*t, "it stopped taking chunks");
  }
}

void snapshot_sender::renewed() {
  ++renewals_;
  damaged_ = false;
  for (auto& [to, t] : transfers_) t->changed.set();
}

std::optional<log_index> snapshot_sender::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& [to, t] : transfers_)
    if (t->pinned >= floor && (!lowest || t->pinned < *lowest)) lowest = t->pinned;
  return lowest;
}

void snapshot_sender::found_damaged(transfer& t, const storage::error& e) {
  turn_.observer.snapshot_failed(std::format("sending: {}", e.message()));
  fail(t, e.message());
  if (t.renewals != renewals_) return; // it is no longer the newest
  damaged_ = true;
  taker_.take_now();
}

void snapshot_sender::fail(transfer& t, std::string why) {
  if (t.failed) return;
  t.failed = true;
  t.why = std::move(why);
  t.changed.set();
}

} // namespace quorumd::node
