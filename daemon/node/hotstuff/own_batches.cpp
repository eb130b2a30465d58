#include "daemon/node/hotstuff/own_batches.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::size_t flights_max = 24;
constexpr std::size_t flying_bytes_max = std::size_t{4} * 1024 * 1024;
/// On a long line, batches do not wait for a round trip.
constexpr auto batch_spacing = std::chrono::milliseconds(25);

static_assert(flights_max < hotstuff::lane_window &&
              flying_bytes_max + hotstuff::batch_bytes_max < hotstuff::batch_pool::lane_bytes_max);

} // namespace

own_batches::own_batches(const turn_context& turn, const wire::local_identity& identity, state_machine& machine,
                         const applier& state, pending_table& pending, const cluster_clock& clock)
    : turn_(turn)
    , identity_(identity)
    , machine_(machine)
    , state_(state)
    , pending_(pending)
    , clock_(clock)
    , merger_(batch_spacing) {}

std::size_t own_batches::flying_writes() const {
  std::size_t count = 0;
  for (const flight& f : flights_) count += f.riders.writes.size();
  return count;
}

coro::time_point own_batches::next_at(const hotstuff::core& core, const own_writes& waiting) {
  std::size_t bytes = 0;
  for (const flight& f : flights_) bytes += f.batch->size();
  if (flights_.size() >= flights_max || bytes >= flying_bytes_max) return coro::time_point::max();
  merger_.look(turn_.loop.now(), waiting.size(), flying_writes());
  if (waiting.is_crowded()) return {};
  if (const coro::time_point until = merger_.until(waiting.size()); until > turn_.loop.now()) return until;
  if (flights_.empty() || flights_.back().counted) return {};
  const bool is_in_block = core.own_proposed() == flights_.back().batch->id && !core.awaits_votes();
  if (is_in_block) return {};
  // Small batches in a long queue would seem light to each receiver. The leader would have to supply the slower ones.
  const bool would_queue = bytes > core.light_bytes() && waiting.bytes() <= core.light_bytes();
  return would_queue ? coro::time_point::max() : flights_.back().sent + batch_spacing;
}

hotstuff::batch_ref own_batches::sign(hotstuff::core& core, const hotstuff::origin_head& after,
                                      hotstuff::bytes body) const {
  hotstuff::batch_ref b = core.signatures().seal({.origin = identity_.id,
                                                  .sequence = after.sequence + 1,
                                                  .previous = after.id,
                                                  .boot = identity_.boot,
                                                  .clock_ms = clock_.now_ms(),
                                                  .body = std::move(body)});
  core.submit(b);
  return b;
}

void own_batches::send(hotstuff::core& core, const hotstuff::origin_head& head, hotstuff::bytes body,
                       batch_riders riders) {
  QUORUMD_INVARIANT(!displaced_, "no batch follows one that can never count");
  const bool follows = !flights_.empty() && !flights_.back().counted;
  const hotstuff::origin_head after =
      follows ? hotstuff::origin_head{flights_.back().batch->sequence, flights_.back().batch->id} : head;
  hotstuff::batch_ref b = sign(core, after, std::move(body));
  const coro::time_point now = turn_.loop.now();
  group_metrics::put_stages& stages = turn_.stages.metrics().put;
  for (const batch_riders::write& w : riders.writes) {
    if (w.received != coro::time_point()) stages.propose.record(now - w.received);
    waiting_ += w.to.sink != nullptr ? 1 : 0;
  }
  if (!riders.writes.empty()) stages.batch.record(riders.writes.size());
  waiting_ += riders.approver.done ? 1 : 0;
  flights_.push_back({std::move(b), std::move(riders), now, std::nullopt});
  if (const std::size_t count = flights_.back().riders.writes.size(); count != 0)
    merger_.proposed(count, flying_writes());
}

void own_batches::counted(const hotstuff::batch& b) {
  const auto next = std::ranges::find_if(flights_, [](const flight& f) { return !f.counted; });
  if (next == flights_.end()) return;
  if (next->batch->id != b.id) {
    displaced_ = true;
    return;
  }
  next->counted = turn_.loop.now();
  if (!next->riders.writes.empty())
    turn_.stages.metrics().put.commit.record(*next->counted - next->sent, next->riders.writes.size());
}

void own_batches::resend_displaced(hotstuff::core& core, const hotstuff::origin_head& head) {
  if (!std::exchange(displaced_, false)) return;
  hotstuff::origin_head after = head;
  for (flight& f : flights_) {
    if (f.counted) continue;
    f.batch = sign(core, after, f.batch->body);
    after = {f.batch->sequence, f.batch->id};
  }
}

void own_batches::batch_begins(const hotstuff::batch& b, log_index first, term of) {
  if (flights_.empty() || flights_.front().batch->id != b.id) return;
  for (batch_riders::write& w : flights_.front().riders.writes) {
    if (w.to.sink != nullptr) {
      pending_.push(first, of, std::exchange(w.to, {}), w.deadline);
      --waiting_;
    }
    first = first.next();
  }
}

void own_batches::batch_applied(const hotstuff::batch& b) {
  if (flights_.empty() || flights_.front().batch->id != b.id) return;
  QUORUMD_INVARIANT(flights_.front().counted.has_value(), "only a batch that has counted confirms reads");
  const flight done = std::move(flights_.front());
  flights_.pop_front();
  const coro::time_point now = turn_.loop.now();
  group_metrics::put_stages& stages = turn_.stages.metrics().put;
  if (!done.riders.writes.empty()) stages.apply.record(now - *done.counted, done.riders.writes.size());
  for (const batch_riders::write& w : done.riders.writes)
    if (w.received != coro::time_point()) stages.whole.record(now - w.received);
  merger_.took(now - done.sent);
  answer_reads(done.riders, state_.applied());
  if (!done.riders.approver.done) return;
  --waiting_;
  done.riders.approver.done(request_errc::none);
}

/// The batch was signed after the reads came, so it follows every write that was acknowledged before them.
void own_batches::answer_reads(const batch_riders& r, std::optional<log_index> index) const {
  for (std::uint64_t number = r.first_read; number != 0 && number <= r.last_read; ++number) {
    turn_.stages.reads_answered(number, index.has_value(), index.value_or(log_index()), state_.applied());
    machine_.reads_confirmed(number, index);
  }
}

void own_batches::skipped() {
  end();
  for (const flight& f : std::exchange(flights_, {})) answer_reads(f.riders, std::nullopt);
  displaced_ = false;
  machine_.retry_reads();
}

void own_batches::expire(coro::time_point now) {
  for (flight& f : flights_) {
    for (batch_riders::write& w : f.riders.writes) {
      if (w.to.sink == nullptr || w.deadline > now) continue;
      --waiting_;
      turn_.sinks.write_failed(std::exchange(w.to, {}), request_errc::unknown);
    }
    if (!f.riders.approver.done || f.riders.approver.deadline > now) continue;
    --waiting_;
    std::exchange(f.riders.approver.done, nullptr)(request_errc::unknown);
  }
}

} // namespace quorumd::node
