#include "daemon/node/hotstuff/hotstuff_ordering.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <variant>
#include <vector>

namespace quorumd::node {
namespace {

/// Above this, the member takes no messages until its store has caught up.
constexpr std::size_t backlog_bytes_max = std::size_t{32} * 1024 * 1024;
constexpr std::size_t backlog_snapshots_max = 4;
/// Between two batches that only report the clock.
constexpr auto clock_spacing = std::chrono::milliseconds(50);

} // namespace

hotstuff_ordering::hotstuff_ordering(hotstuff_options o, hotstuff_resources s, const turn_context& turn,
                                     state_machine& machine, hotstuff_start from)
    : options_(std::move(o))
    , outside_(std::move(s))
    , health_(turn, outside_, machine, options_.corrupt)
    , turn_(turn)
    , memory_(machine.queues().memory())
    , log_(outside_.wal, *options_.keys, std::move(from.log))
    , lanes_(turn_.loop, outside_.transport, outside_.peers)
    , writes_(turn_, options_.self.id, options_.waiting_max, outside_.wal, machine.state_to_change(),
              machine.queues().memory(), runner_)
    , clock_(options_.self.id)
    , batches_(turn_, options_.self, machine, machine.state_to_change(), machine.pending(), clock_)
    , signer_(turn_, options_.self.id, *options_.keys, machine.pending(), lanes_, runner_, clock_)
    , receipts_(turn_, options_.self, *options_.keys, runner_, writes_, signer_)
    , runner_(machine.state_to_change(), std::move(from.ledger), {&batches_, &signer_})
    , driver_(turn_, options_, options_.self.id, outside_.transport, log_, lanes_, runner_, batches_,
              std::move(from.journal))
    , pledges_(turn_, options_.self.id, *options_.keys, outside_.wal, lanes_, driver_, clock_)
    , annex_(turn_.loop, options_.self.id, *options_.keys, lanes_, driver_, clock_, pledges_)
    , repair_(turn_, options_, log_, lanes_, runner_, driver_, std::move(from.lost))
    , snapshots_(turn_, options_, outside_, machine, health_, log_, lanes_, runner_, batches_, driver_, repair_,
                 from.snapshot)
    , cluster_(turn_, options_, outside_, machine, health_, lanes_, runner_, batches_, driver_, writes_, receipts_,
               pledges_, snapshots_) {
  turn_.queues.set(waits_for::proposal, writes_);
  turn_.queues.set(waits_for::leader, batches_);
  turn_.queues.set(waits_for::signatures, receipts_);
}

void hotstuff_ordering::start() {
  for (const group_id group : {chain_group, storage::journal_group}) outside_.wal.attach(group, turn_.loop, *this);
  turn_.leader.lost(turn_.loop.now());
  if (runner_.ledger()) repair_.start_from(runner_.ledger()->book);
  cluster_.follow();
  turn_.wake.set();
}

void hotstuff_ordering::stopped() {
  log_.flush();
  for (const group_id group : {chain_group, storage::journal_group}) outside_.wal.detach(group);
}

// --- input ---

std::uint32_t hotstuff_ordering::begin_turn() {
  driver_.set_time();
  return turn_.clock.count();
}

/// A peer's claim that this member was removed means nothing: only the log says that.
void hotstuff_ordering::take(peer_event& e) {
  const node_id from = e.from;
  const peer_event::kind what = e.what;
  hotstuff::core* const core = driver_.core();
  lanes_.take(e);
  if (what == peer_event::kind::up) {
    snapshots_.stream_began(from);
    signer_.stream_began(from);
    if (core != nullptr) core->stream_began(from);
  } else if (what == peer_event::kind::down) {
    snapshots_.stream_lost(from);
    repair_.stream_lost(from);
    pledges_.stream_lost(from);
    if (core != nullptr) core->stream_lost(from);
  }
}

bool hotstuff_ordering::has_room() const {
  // Execution waits for the last snapshot. Each interval in the backlog delays all writes by another one.
  if (runner_.wants_snapshot() &&
      runner_.backlog_bytes() / backlog_snapshots_max >= runner_.ledger()->book.in_force()->snapshot_every_bytes)
    return false;
  return runner_.backlog_bytes() < backlog_bytes_max && outside_.wal.has_room();
}

void hotstuff_ordering::end_input(bool) {
  has_input_ = true;
  if (!turn_.tasks.cancelled()) lanes_.serve(*this, driver_.core() != nullptr ? driver_.core()->leader() : node_id());
}

void hotstuff_ordering::handle(node_id from, wire::peer_message& m) {
  if (const auto* query = std::get_if<wire::status_query>(&m)) return cluster_.take(from, *query);
  if (const auto* answer = std::get_if<wire::status_answer>(&m)) return cluster_.take(from, *answer);
  const auto* own = std::get_if<wire::hotstuff_message>(&m);
  if (own == nullptr) return lanes_.refuse(from, "a message of Raft");
  if (!is_side_message(own->bytes.bytes))
    return repair_.is_active() ? repair_.take(from, own->bytes.bytes) : driver_.take(from, own->bytes.bytes);
  std::optional<side_message> side = decode_side(own->bytes.bytes);
  if (!side) return lanes_.refuse(from, "a message is malformed");
  if (const auto* clock = std::get_if<clock_message>(&*side)) return take_clock(from, *clock);
  if (const auto* share = std::get_if<receipt_share>(&*side)) return receipts_.take(from, *share);
  if (const auto* pledge = std::get_if<pledge_message>(&*side)) return pledges_.take(from, *pledge);
  snapshots_.take(from, std::move(*side));
}

void hotstuff_ordering::take_clock(node_id from, const clock_message& m) {
  clock_.read(turn_.loop.now(), turn_.loop.calendar_ms());
  if (m.is_answer) return clock_.answered(from, m.round, m.calendar_ms);
  lanes_.send({&from, 1}, encode_side(clock_message{true, m.round, turn_.loop.calendar_ms()}), wire::traffic::control);
}

void hotstuff_ordering::confirm_reads(std::uint64_t number) {
  turn_.stages.reads_asked(number, false);
  writes_.add_reads(number);
}

void hotstuff_ordering::maintain() {
  log_.flush();
  repair_.maintain();
  snapshots_.maintain();
  cluster_.maintain();
  // Another member could stop all puts with a false limit, so only this member's counts.
  memory_.fit_to(options_.self.name, memory_.heap().limit());
  health_.maintain();
}

void hotstuff_ordering::wal_persisted(group_id group, raft::write_number up_to) {
  log_.persisted(group, up_to.value());
  if (group == storage::journal_group)
    driver_.journal_persisted(up_to.value());
  else
    snapshots_.log_persisted();
  turn_.wake.set();
}

void hotstuff_ordering::wal_failed(const storage::error& e) {
  const bool corrupt = e.code == storage::error_code::corrupt;
  turn_.fatal.fatal(corrupt ? coro::fatal_cause::corruption : coro::fatal_cause::disk,
                    std::format("the log cannot be written: {}", e.message()));
}

// --- output ---

void hotstuff_ordering::read_clock() {
  clock_.read(turn_.loop.now(), turn_.loop.calendar_ms());
  if (!clock_.wants_round()) return;
  const std::vector<node_id> asked = lanes_.connected();
  const std::uint64_t round = clock_.begin_round(driver_.core()->members(), asked);
  lanes_.send(asked, encode_side(clock_message{.round = round}), wire::traffic::control);
}

/// The log's time moves only with batches. So a member sends an empty one when a lease, a session or an epoch is due by
/// its own clock, or when its last one was ahead. Its first batch also tells it that it has caught up.
coro::time_point hotstuff_ordering::clock_due() const {
  const ledger::book& book = driver_.book();
  if (book.head_of(options_.self.id).sequence == 0) return {};
  if (book.clock_of(options_.self.id) > clock_.now_ms() + ledger::setback_ms) return sent_at_ + clock_spacing;
  if (cluster_.wants_probe()) return {};
  const std::uint64_t due_ms =
      std::min(book.needs_clock_at(options_.self.id).value_or(UINT64_MAX),
               runner_.ledger()->held.next_end(book.clock_of(options_.self.id)).value_or(UINT64_MAX));
  const std::uint64_t left_ms = due_ms - std::min(due_ms, clock_.now_ms());
  constexpr std::uint64_t far_ms = 1000; // an idle group looks again sooner
  if (left_ms > far_ms) return coro::time_point::max();
  return std::max(sent_at_ + clock_spacing,
                  left_ms == 0 ? coro::time_point() : turn_.loop.now() + std::chrono::milliseconds(left_ms));
}

/// Without a quorum no batch is signed, so that clients hear that nothing was changed.
coro::time_point hotstuff_ordering::batch_due() {
  const hotstuff::core* const core = driver_.core();
  if (core == nullptr || !core->reaches_quorum() || !core->members().seat_of(options_.self.id))
    return coro::time_point::max();
  read_clock();
  if (const auto until = clock_.waits_until()) return *until;
  if (writes_.has_work()) return batches_.next_at(*core, writes_);
  const bool is_idle = batches_.empty() && !turn_.admitted.is_closed();
  return is_idle ? std::min(clock_due(), annex_.due()) : coro::time_point::max();
}

bool hotstuff_ordering::send_batch() {
  if (batch_due() > turn_.loop.now() || clock_.waits_until()) return false;
  const hotstuff::origin_head head = driver_.book().head_of(options_.self.id);
  batches_.resend_displaced(*driver_.core(), head);
  auto [body, riders] = writes_.take(annex_.take());
  batches_.send(*driver_.core(), head, std::move(body), std::move(riders));
  sent_at_ = turn_.loop.now();
  return true;
}

bool hotstuff_ordering::proceed() {
  if (!std::exchange(has_input_, false)) return runner_.proceed() || snapshots_.begin_due();
  receipts_.start_waiting();
  send_batch();
  driver_.carry_out();
  pledges_.proceed();
  if (driver_.core() != nullptr) annex_.observe();
  has_input_ = batch_due() <= turn_.loop.now();
  return true;
}

coro::time_point hotstuff_ordering::writes_due() {
  const coro::time_point due =
      std::min({driver_.due(), batch_due(), pledges_.due(), has_room() ? lanes_.due() : coro::time_point::max()});
  return due <= turn_.loop.now() ? coro::time_point() : due;
}

std::uint32_t hotstuff_ordering::idle_ticks() const {
  const bool is_busy = cluster_.asked() || log_.has_unwritten() || snapshots_.is_pulling() || repair_.is_active();
  return is_busy ? turn_.clock.until_next(turn_clock::maintenance_ticks) : UINT32_MAX;
}

// --- the end ---

ordering::departure hotstuff_ordering::depart() {
  hotstuff::core* const core = driver_.core();
  if (core == nullptr || !core->reaches_quorum()) return {.done = true, .passes_on = false};
  if (!leaves_by_) leaves_by_ = turn_.loop.now() + options_.timeout;
  const bool hands_over = core->leads() && turn_.loop.now() < *leaves_by_;
  if (hands_over) core->time_out();
  turn_.wake.set();
  return {.done = !hands_over, .passes_on = true};
}

void hotstuff_ordering::end() {
  cluster_.end();
  snapshots_.end();
}

} // namespace quorumd::node
