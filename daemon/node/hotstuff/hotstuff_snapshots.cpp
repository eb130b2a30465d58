#include "daemon/node/hotstuff/hotstuff_snapshots.hpp"

#include "consensus/types/overloaded.hpp"
#include "daemon/node/hotstuff/repair_files.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <format>
#include <memory>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

constexpr auto report_every = std::chrono::seconds(1);

} // namespace

hotstuff_snapshots::hotstuff_snapshots(const turn_context& turn, const hotstuff_options& options,
                                       const hotstuff_resources& outside, state_machine& machine,
                                       replica_health& health, chain_log& log, peer_lanes& lanes, block_runner& runner,
                                       own_batches& batches, core_driver& driver, state_repair& repair,
                                       std::optional<kept_snapshot> newest)
    : turn_(turn)
    , keys_(*options.keys)
    , wal_(outside.wal)
    , folder_{outside.snapshots, {turn.loop, outside.snapshot_worker, turn.tasks}}
    , backup_folder_{outside.backups, folder_.leftovers}
    , machine_(machine)
    , state_(machine.state_to_change())
    , health_(health)
    , log_(log)
    , lanes_(lanes)
    , runner_(runner)
    , batches_(batches)
    , driver_(driver)
    , repair_(repair)
    , newest_(newest)
    , pace_(turn.loop, *this, options.snapshot_rate)
    , common_(turn, *options.keys, options.slice_bytes, outside.wal, folder_, machine.state_to_change(),
              machine.queues().memory(), log, pace_, *this)
    , backups_(turn, *options.keys, options.slice_bytes, outside.wal, backup_folder_, machine.state_to_change(),
               machine.queues().memory(), log, pace_, *this)
    , copies_(turn, outside.backups, outside.snapshot_worker, machine.queues(), pace_, *this)
    , pull_(turn, options.self, *options.keys, options.timeout, options.store, folder_, machine.state_to_change(),
            lanes, *this)
    , lender_(turn, folder_, outside.transport, lanes)
    , scrub_(turn, folder_) {}

bool hotstuff_snapshots::is_urgent() const {
  return runner_.wants_snapshot() || !wal_.accepting_puts() || common_.hurries() || backups_.hurries();
}

/// The log must have the block before the snapshot counts. It has the proof of the commit, which others may need.
bool hotstuff_snapshots::begin_due() {
  if (!runner_.wants_snapshot() || common_.busy()) return false;
  runner_.snapshot_begun();
  turn_.tasks.spawn(keep_charter());
  if (!turn_.admitted.corrupt().empty()) return true;
  const ledger_state& ledger = *runner_.ledger();
  log_.flush();
  common_.begin(info_of(folder_.place, ledger.book, turn_.loop.calendar_ms()), &ledger);
  return true;
}

/// The log keeps one interval, for members that were briefly away.
void hotstuff_snapshots::taken(const kept_snapshot& s) {
  if (newest_ && newest_->summary.height > s.summary.height) return;
  const hotstuff::block_height before = newest_ ? newest_->summary.height : hotstuff::block_height();
  const bool is_full = !wal_.accepting_puts();
  log_.shorten(plain_mark(s.summary.height.value(), s.summary.epoch.value()),
               (is_full ? s.summary.height : before).next());
  newest_ = s;
  reported_at_ = {};
  turn_.observer.snapshot_taken(log_index(s.summary.height.value()), s.file_bytes);
}

member_progress hotstuff_snapshots::progress() const {
  const auto& ledger = runner_.ledger();
  if (!ledger) return {};
  return {driver_.core() != nullptr ? driver_.book() : repair_.book().value_or(ledger->book), runner_.last_entry()};
}

void hotstuff_snapshots::install(loaded_snapshot loaded, const kept_snapshot& s) {
  if (!newest_ || newest_->summary.height <= s.summary.height) newest_ = s;
  driver_.set_time();
  driver_.carry_out();
  if (!progress().precedes(loaded)) // blocks came meanwhile
    return folder_.leftovers.discard(std::make_shared<loaded_snapshot>(std::move(loaded)));
  common_.abandon();
  backups_.abandon();
  if (!repair_.continues_log(s.summary.height))
    log_.install(plain_mark(s.summary.height.value(), s.summary.epoch.value()));
  replace_state(std::move(loaded.state));
  runner_.replace(std::move(loaded.ledger));
  batches_.skipped();
  repair_.start_from(runner_.ledger()->book);
  turn_.tasks.spawn(keep_charter());
}

void hotstuff_snapshots::complete(applier::state whole) {
  replace_state(std::move(whole));
  turn_.observer.snapshot_installed(log_index(runner_.ledger()->book.height().value()));
}

void hotstuff_snapshots::replace_state(applier::state with) {
  machine_.replace_state(
      [&] { folder_.leftovers.discard(std::make_shared<applier::state>(machine_.queues().replace(std::move(with)))); });
}

void hotstuff_snapshots::replaced(const kept_snapshot& s) {
  if (!newest_ || newest_->summary != s.summary) return;
  newest_ = s;
  scrub_.repaired();
  turn_.observer.ordering_changed(std::format("the snapshot of block {} is whole again", s.summary.height.value()));
}

/// Each new charter comes with a snapshot. After a failure, the next snapshot or start tries again.
coro::task<void> hotstuff_snapshots::keep_charter() {
  const std::shared_ptr<const ledger::charter> c = runner_.ledger()->book.in_force();
  if (c->serial == 1) co_return;
  const snapshot_place& place = folder_.place;
  auto save = [&] { return save_charter(place.files, keys_, storage::parent_of(place.directory), *c); };
  const auto saved = co_await folder_.on_worker(std::move(save));
  if (!saved) turn_.observer.snapshot_failed(saved.error().message());
}

std::string hotstuff_snapshots::take_backup() {
  if (repair_.is_active()) return repair_.waits();
  if (backups_.busy() || !runner_.ledger() || state_.is_loading()) return backups_.last_failure();
  const snapshot_place& place = backup_folder_.place;
  const snapshot_mark mark = plain_mark(state_.applied().value(), runner_.ledger()->book.last_epoch().value());
  backups_.begin({place.cluster, place.group, mark, turn_.loop.calendar_ms()}, nullptr);
  return backups_.last_failure();
}

hotstuff::bytes hotstuff_snapshots::report() const {
  const std::deque<block_mark>& marks = runner_.marks();
  const auto count = static_cast<std::ptrdiff_t>(std::min(marks.size(), reported_marks_max));
  if (!turn_.admitted.corrupt().empty()) return encode_side(member_report{.log_begins = log_.first()});
  return encode_side(member_report{log_.first(), {marks.end() - count, marks.end()}, newest_});
}

void hotstuff_snapshots::stream_began(node_id id) {
  lanes_.send({&id, 1}, report(), wire::traffic::control);
}

void hotstuff_snapshots::take(node_id from, side_message m) {
  std::visit(overloaded{[](const clock_message&) {}, [](const receipt_share&) {}, [](const pledge_message&) {},
                        [&](member_report& r) {
                          board_.take(from, std::move(r));
                          has_news_ = true;
                        },
                        [&](const piece_request& r) {
                          if (r.offset == 0) scrub_.check_soon();
                          lender_.take(from, r);
                        },
                        [&](snapshot_piece& p) { pull_.take(from, std::move(p)); }},
             m);
}

void hotstuff_snapshots::pull_if_needed() {
  const hotstuff::core* const core = driver_.core();
  const hotstuff::block_height needed = core != nullptr ? core->committed().next() : hotstuff::block_height();
  const auto& ledger = runner_.ledger();
  const hotstuff::block_height least = ledger ? ledger->book.height().next() : hotstuff::block_height();
  if (const auto v = board_.vouched(driver_.trusted(), needed, least))
    pull_.begin(*v, progress());
  else if (newest_ && scrub_.is_damaged(newest_->summary.height))
    pull_.begin(board_.sources_of(newest_->summary), std::nullopt);
}

void hotstuff_snapshots::maintain() {
  pull_.maintain();
  lender_.maintain();
  copies_.maintain();
  if (copies_.is_idle()) backups_.discard();
  if (newest_) scrub_.maintain(newest_->summary.height);
  if (!pull_.busy()) pull_if_needed();
  if (turn_.loop.now() < reported_at_ + report_every) return;
  hotstuff::bytes now = report();
  const bool changed = now != reported_;
  if (std::exchange(has_news_, false) || changed) judge();
  if (!changed) return;
  reported_ = std::move(now);
  reported_at_ = turn_.loop.now();
  lanes_.send(lanes_.connected(), reported_, wire::traffic::control);
}

/// A corrupt member still votes, because that needs no store.
void hotstuff_snapshots::judge() {
  const hotstuff::core* const core = driver_.core();
  const auto found =
      core != nullptr ? board_.judge(core->members(), runner_.marks(), newest_) : report_board::verdict::unknown;
  const bool is_corrupt = found == report_board::verdict::corrupt;
  if (found == report_board::verdict::unknown || is_corrupt != turn_.admitted.corrupt().empty()) return;
  const std::string why =
      is_corrupt ? "members with more than a third of the weight report another state after the same block" : "";
  if (is_corrupt) batches_.end(); // the answers would come from that state
  if (!health_.judge(why)) return;
  common_.abandon();
  backups_.abandon();
}

} // namespace quorumd::node
