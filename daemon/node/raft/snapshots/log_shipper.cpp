#include "daemon/node/raft/snapshots/log_shipper.hpp"

#include <algorithm>
#include <numeric>

namespace quorumd::node {

namespace {

constexpr std::size_t archivers_max = 4;
constexpr std::size_t shipped_bytes_max = std::size_t{1024} * 1024;
constexpr auto own_sync_timeout = std::chrono::seconds(1);

} // namespace

void log_shipper::ask(const client::log_request& r, const log_receiver& done) {
  const apply_queues& state = context_.machine.queues();
  if (state.reached().next() < context_.core.first_index())
    return done({.error = request_errc::no_quorum, .text = "this member is installing a snapshot"});
  log_answer a{.reply = {.end = {state.reached(), context_.core.term_at(state.reached())}}};
  a.reply.end.fingerprint = state.timelines().rbegin()->second.value();
  hold_log(r);
  if (!r.after) return done(a);
  const std::optional<verdict> known = judge(*r.after);
  a.reply.is = known.value_or(verdict::continues);
  if (a.reply.is != verdict::continues || r.after->index == state.reached()) return done(a);
  if (waiting_.size() == archivers_max || !waiting_.emplace(r.reader, done).second)
    return done({.error = request_errc::overloaded, .text = "too many reads of the log wait at this member"});
  if (const auto marks = state.marks(); !marks.empty()) a.reply.mark = marks.back();
  context_.tasks.spawn(read(r.reader, *r.after, known.has_value(), std::move(a)));
}

std::optional<log_shipper::verdict> log_shipper::judge(const client::log_position& p) const {
  using enum client::log_reply::verdict;
  const apply_queues& state = context_.machine.queues();
  if (p.index.next() < context_.core.first_index()) return dropped;
  if (p.index > state.reached() || context_.core.term_at(p.index) != p.term) return diverged;
  const kv::timeline_id theirs(p.fingerprint);
  if (!theirs) return continues;
  auto own = state.timelines().upper_bound(p.index);
  if (own != state.timelines().begin())
    --own;
  else if (context_.core.term_at(own->first) != p.term)
    return state.stores_have(theirs) ? std::optional(continues) : std::nullopt;
  return !own->second || own->second == theirs ? continues : diverged;
}

coro::task<log_shipper::verdict> log_shipper::judge_by_term_start(client::log_position p) const {
  log_index first = context_.core.first_index();
  if (p.index < first) co_return verdict::dropped;
  for (log_index last = p.index; first != last;)
    if (const log_index middle(std::midpoint(first.value(), last.value())); context_.core.term_at(middle) < p.term)
      first = middle.next();
    else
      last = middle;
  const auto start = co_await context_.outside.wal.read(context_.group(), first, first, shipped_bytes_max);
  if (!start || start->front().kind() != entry_kind::leader_start) co_return verdict::dropped;
  co_return timeline_of(start->front()).value() == p.fingerprint ? verdict::continues : verdict::diverged;
}

void log_shipper::hold_log(const client::log_request& r) {
  if (pins_.size() == archivers_max && !pins_.contains(r.reader))
    pins_.erase(std::ranges::min_element(pins_, {}, [](const auto& p) { return p.second.until; }));
  const log_index reached = context_.machine.queues().reached();
  const pin now{r.after ? std::min(r.stored, reached) : reached,
                context_.loop.now() + context_.options.snapshots.archiver_timeout};
  pin& its = pins_.try_emplace(r.reader, now).first->second;
  if (now.after > its.after || now.after == reached) its = now;
}

std::optional<log_index> log_shipper::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& [reader, p] : pins_)
    if (p.until > context_.loop.now() && p.after >= floor && p.after.next() >= context_.core.first_index())
      lowest = std::min(lowest.value_or(p.after), p.after);
  return lowest;
}

coro::task<void> log_shipper::read(std::uint64_t reader, client::log_position after, bool is_judged, log_answer a) {
  // A majority may have committed the entries without this member's disk.
  // The wait polls, so that the path of a write needs no hook for archivers.
  const coro::time_point deadline = context_.loop.now() + own_sync_timeout;
  while (context_.core.persisted_index() < a.reply.end.index && context_.loop.now() < deadline)
    co_await context_.loop.timers().sleep_for(std::chrono::milliseconds(5));
  const log_index last = std::min(context_.core.persisted_index(), a.reply.end.index);
  if (last > after.index && !is_judged) a.reply.is = co_await judge_by_term_start(after);
  if (last <= after.index) {
    a = {.error = request_errc::no_quorum, .text = "this member's disk lags"};
  } else if (a.reply.is == verdict::continues) {
    const auto entries =
        co_await context_.outside.wal.read(context_.group(), after.index.next(), last, shipped_bytes_max);
    if (!entries)
      a = {.error = request_errc::no_quorum, .text = entries.error().message()};
    else
      for (const entry& e : *entries)
        a.reply.entries.append(reinterpret_cast<const char*>(e.encoded().data()), e.encoded().size());
  }
  if (const auto its = waiting_.extract(reader)) its.mapped()(a);
  context_.wake.set(); // answers leave at the end of a turn
}

void log_shipper::end() {
  for (const auto& [reader, done] : std::exchange(waiting_, {}))
    done({.error = request_errc::shutting_down, .text = "the node is stopping"});
}

} // namespace quorumd::node
