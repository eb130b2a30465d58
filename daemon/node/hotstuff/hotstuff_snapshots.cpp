#include "daemon/node/hotstuff/hotstuff_snapshots.hpp"

#include "consensus/types/overloaded.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

constexpr auto report_every = std::chrono::seconds(1);

} // namespace

hotstuff_snapshots::hotstuff_snapshots(const hotstuff_context& c, const seams& s, std::optional<kept_snapshot> newest)
    : context_(c)
    , seams_(s)
    , newest_(newest)
    , pace_(
          c.loop, [this] { return seams_.runner.wants_snapshot() || !context_.outside.wal.accepting_puts(); },
          c.options.snapshot_rate)
    , common_(c, c.outside.snapshots, pace_)
    , backups_(c, c.outside.backups, pace_)
    , copies_({.place = c.outside.backups,
               .loop = c.loop,
               .worker = c.outside.snapshot_worker,
               .tasks = c.tasks,
               .wake = c.wake,
               .state = c.machine.queues(),
               .corrupt = c.admitted.corrupt(),
               .pace = pace_,
               .sent = c.stages.metrics().snapshots_sent,
               .observer = c.observer,
               .take_one = [this] { return take_backup(); }})
    , pull_(c, s.lanes, [this](loaded_snapshot loaded, const kept_snapshot& kept) { install(std::move(loaded), kept); })
    , lender_(c, s.lanes) {}

/// The log must have the block before the snapshot counts. It has the proof of the commit, which others may need.
bool hotstuff_snapshots::begin_due() {
  if (!seams_.runner.wants_snapshot() || common_.busy()) return false;
  seams_.runner.snapshot_begun();
  if (!context_.admitted.corrupt().empty()) return true;
  const ledger_state& ledger = *seams_.runner.ledger();
  seams_.log.flush();
  common_.begin({.info = info_of(context_.outside.snapshots, ledger.book, context_.calendar_ms()),
                 .ledger = &ledger,
                 .may_publish = [this, height = ledger.book.height()] { return seams_.log.durable() >= height; },
                 .done =
                     [this](const storage::result<kept_snapshot>& s) {
                       if (s) taken(*s);
                     }});
  return true;
}

/// The log keeps one interval, for members that were briefly away.
void hotstuff_snapshots::taken(const kept_snapshot& s) {
  if (newest_ && newest_->summary.height > s.summary.height) return;
  const hotstuff::block_height before = newest_ ? newest_->summary.height : hotstuff::block_height();
  const bool is_full = !context_.outside.wal.accepting_puts();
  seams_.log.shorten(plain_mark(s.summary.height.value(), s.summary.epoch.value()),
                     (is_full ? s.summary.height : before).next());
  newest_ = s;
  reported_at_ = {};
  context_.observer.snapshot_taken(log_index(s.summary.height.value()), s.file_bytes);
}

member_progress hotstuff_snapshots::progress() const {
  const auto& ledger = seams_.runner.ledger();
  if (!ledger) return {};
  return {seams_.driver.core() != nullptr ? seams_.driver.book() : ledger->book, seams_.runner.last_entry()};
}

void hotstuff_snapshots::install(loaded_snapshot loaded, const kept_snapshot& s) {
  if (!newest_ || newest_->summary.height <= s.summary.height) newest_ = s;
  seams_.driver.set_time();
  seams_.driver.carry_out();
  if (!progress().precedes(loaded)) // blocks came meanwhile
    return context_.leftovers().discard(std::make_shared<loaded_snapshot>(std::move(loaded)));
  common_.abandon();
  backups_.abandon();
  seams_.log.install(plain_mark(s.summary.height.value(), s.summary.epoch.value()));
  context_.machine.replace_state([&] {
    context_.leftovers().discard(std::make_shared<applier::state>(context_.state.replace(std::move(loaded.state))));
  });
  seams_.runner.replace(std::move(loaded.ledger));
  seams_.batches.skipped();
  seams_.driver.start_from(seams_.runner.ledger()->book);
  context_.observer.snapshot_installed(log_index(s.summary.height.value()));
}

std::string hotstuff_snapshots::take_backup() {
  if (backups_.busy() || !seams_.runner.ledger()) return backup_failure_;
  const snapshot_place& place = context_.outside.backups;
  const snapshot_mark mark =
      plain_mark(context_.state.applied().value(), seams_.runner.ledger()->book.last_epoch().value());
  backups_.begin(
      {.info = {place.cluster, place.group, mark, context_.calendar_ms()},
       .done = [this](const storage::result<kept_snapshot>& s) { backup_failure_ = s ? "" : s.error().message(); }});
  return backup_failure_;
}

hotstuff::bytes hotstuff_snapshots::report() const {
  const std::deque<block_mark>& marks = seams_.runner.marks();
  const auto count = static_cast<std::ptrdiff_t>(std::min(marks.size(), reported_marks_max));
  if (!context_.admitted.corrupt().empty()) return encode_side(member_report{.log_begins = seams_.log.first()});
  return encode_side(member_report{seams_.log.first(), {marks.end() - count, marks.end()}, newest_});
}

void hotstuff_snapshots::stream_began(node_id id) {
  seams_.lanes.send({&id, 1}, report(), wire::traffic::control);
}

void hotstuff_snapshots::take(node_id from, side_message m) {
  std::visit(overloaded{[&](member_report& r) {
                          board_.take(from, std::move(r));
                          has_news_ = true;
                        },
                        [&](const piece_request& r) { lender_.take(from, r); },
                        [&](snapshot_piece& p) { pull_.take(from, std::move(p)); }},
             m);
}

void hotstuff_snapshots::maintain() {
  pull_.maintain();
  lender_.maintain();
  copies_.maintain();
  const hotstuff::core* const core = seams_.driver.core();
  const hotstuff::block_height needed = core != nullptr ? core->committed().next() : hotstuff::block_height();
  const auto& ledger = seams_.runner.ledger();
  const hotstuff::block_height least = ledger ? ledger->book.height().next() : hotstuff::block_height();
  if (const auto v = pull_.busy() ? std::nullopt : board_.vouched(seams_.driver.trusted(), needed, least))
    pull_.begin(*v, progress());
  if (context_.now() < reported_at_ + report_every) return;
  hotstuff::bytes now = report();
  const bool changed = now != reported_;
  if (std::exchange(has_news_, false) || changed) judge();
  if (!changed) return;
  reported_ = std::move(now);
  reported_at_ = context_.now();
  seams_.lanes.send(seams_.lanes.connected(), reported_, wire::traffic::control);
}

/// A corrupt member still votes, because that needs no store.
void hotstuff_snapshots::judge() {
  const hotstuff::core* const core = seams_.driver.core();
  const auto found =
      core != nullptr ? board_.judge(core->members(), seams_.runner.marks(), newest_) : report_board::verdict::unknown;
  const bool is_corrupt = found == report_board::verdict::corrupt;
  if (found == report_board::verdict::unknown || is_corrupt != context_.admitted.corrupt().empty()) return;
  const std::string why =
      is_corrupt ? "members with more than a third of the weight report another state after the same block" : "";
  if (is_corrupt) seams_.batches.end(); // the answers would come from that state
  if (!context_.health.judge(why)) return;
  common_.abandon();
  backups_.abandon();
}

} // namespace quorumd::node
