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
  if (stores_.reached().next() < core_.first_index())
    return done({.error = request_errc::no_quorum, .text = "this member is installing a snapshot"});
  log_answer a{.reply = {.end = {stores_.reached(), core_.term_at(stores_.reached())}}};
  a.reply.end.fingerprint = stores_.timelines().rbegin()->second.value();
  hold_log(r);
  if (!r.after) return done(a);
  const std::optional<verdict> known = judge(*r.after);
  a.reply.is = known.value_or(verdict::continues);
  if (a.reply.is != verdict::continues || r.after->index == stores_.reached()) return done(a);
  if (waiting_.size() == archivers_max || !waiting_.emplace(r.reader, done).second)
    return done({.error = request_errc::overloaded, .text = "too many reads of the log wait at this member"});
  if (const auto marks = stores_.marks(); !marks.empty()) a.reply.mark = marks.back();
  turn_.tasks.spawn(read(r.reader, *r.after, known.has_value(), std::move(a)));
}

std::optional<log_shipper::verdict> log_shipper::judge(const client::log_position& p) const {
  using enum client::log_reply::verdict;
  if (p.index.next() < core_.first_index()) return dropped;
  if (p.index > stores_.reached() || core_.term_at(p.index) != p.term) return diverged;
  const kv::timeline_id theirs(p.fingerprint);
  if (!theirs) return continues;
  auto own = stores_.timelines().upper_bound(p.index);
  if (own != stores_.timelines().begin())
    --own;
  else if (core_.term_at(own->first) != p.term)
    return stores_.stores_have(theirs) ? std::optional(continues) : std::nullopt;
  return !own->second || own->second == theirs ? continues : diverged;
}

coro::task<log_shipper::verdict> log_shipper::judge_by_term_start(client::log_position p) const {
  log_index first = core_.first_index();
  if (p.index < first) co_return verdict::dropped;
  for (log_index last = p.index; first != last;)
    if (const log_index middle(std::midpoint(first.value(), last.value())); core_.term_at(middle) < p.term)
      first = middle.next();
    else
      last = middle;
  const auto start = co_await wal_.read(core_.group(), first, first, shipped_bytes_max);
  if (!start || start->front().kind() != entry_kind::leader_start) co_return verdict::dropped;
  co_return timeline_of(start->front()).value() == p.fingerprint ? verdict::continues : verdict::diverged;
}

void log_shipper::hold_log(const client::log_request& r) {
  if (pins_.size() == archivers_max && !pins_.contains(r.reader))
    pins_.erase(std::ranges::min_element(pins_, {}, [](const auto& p) { return p.second.until; }));
  const log_index reached = stores_.reached();
  const pin now{r.after ? std::min(r.stored, reached) : reached, turn_.loop.now() + archiver_timeout_};
  pin& its = pins_.try_emplace(r.reader, now).first->second;
  if (now.after > its.after || now.after == reached) its = now;
}

std::optional<log_index> log_shipper::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& [reader, p] : pins_)
    if (p.until > turn_.loop.now() && p.after >= floor && p.after.next() >= core_.first_index())
      lowest = std::min(lowest.value_or(p.after), p.after);
  return lowest;
}

coro::task<void> log_shipper::read(std::uint64_t reader, client::log_position after, bool is_judged, log_answer a) {
  // A majority may have committed the entries without this member's disk.
  // The wait polls, so that the path of a write needs no hook for archivers.
  const coro::time_point deadline = turn_.loop.now() + own_sync_timeout;
  while (core_.persisted_index() < a.reply.end.index && turn_.loop.now() < deadline)
    co_await turn_.loop.timers().sleep_for(std::chrono::milliseconds(5));
  const log_index last = std::min(core_.persisted_index(), a.reply.end.index);
  if (last > after.index && !is_judged) a.reply.is = co_await judge_by_term_start(after);
  if (last <= after.index) {
    a = {.error = request_errc::no_quorum, .text = "this member's disk lags"};
  } else if (a.reply.is == verdict::continues) {
    const auto entries = co_await wal_.read(core_.group(), after.index.next(), last, shipped_bytes_max);
    if (!entries)
      a = {.error = request_errc::no_quorum, .text = entries.error().message()};
    else
      for (const entry& e : *entries)
        a.reply.entries.append(reinterpret_cast<const char*>(e.encoded().data()), e.encoded().size());
  }
  if (const auto its = waiting_.extract(reader)) its.mapped()(a);
  turn_.wake.set(); // answers leave at the end of a turn
}

void log_shipper::end() {
  for (const auto& [reader, done] : std::exchange(waiting_, {}))
    done({.error = request_errc::shutting_down, .text = "the node is stopping"});
}

} // namespace quorumd::node
