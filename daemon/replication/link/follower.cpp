#include "daemon/replication/link/follower.hpp"

#include "daemon/marks/copy_report.hpp"

#include <algorithm>

namespace quorumd::link {
namespace {

using namespace std::chrono_literals;
using client::link_mode;

/// Between two attempts that follow each other at once, so that no answer makes the link spin.
constexpr std::chrono::milliseconds breath{50};
/// A refused delta has crossed the line in vain. So the pause before the next one doubles, up to 64 checks.
constexpr unsigned pause_doublings_max = 6;
/// A watch that lags gets its changes in pieces. After an answer of this size, more are likely to wait.
constexpr std::size_t backlog_bytes = std::size_t{8} * 1024;

} // namespace

follower::follower(const seams& s, const line_options& o, std::string prefix, bool is_read, reporter& reports)
    : loop_(s.loop)
    , entropy_(s.entropy)
    , observer_(s.observer)
    , reports_(reports)
    , check_every_(o.check_every)
    , is_read_(is_read)
    , keys_(std::move(prefix))
    , centre_(s, o, true)
    , own_(s, o, false)
    , home_(is_read ? centre_ : own_, keys_, s.entropy)
    , calendar_(s.loop.timers().the_clock())
    , copy_(is_read ? own_ : centre_, centre_, calendar_, keys_, o)
    , lineage_(home_, copy_, calendar_, keys_, is_read)
    , mode_key_(is_read ? own_ : centre_, centre_, keys_.prefix, o.check_every)
    , rule_(o.check_every)
    , tasks_(s.loop) {
  tasks_.spawn(run());
}

coro::task<void> follower::stop() {
  tasks_.cancel();
  co_await tasks_.join();
  co_await centre_.stop();
  co_await own_.stop();
}

std::optional<std::chrono::milliseconds> follower::age() const {
  const std::optional<stamp>& written = engine_.as_of();
  if (!written || !copy_.mark() || copy_.mark()->as_of != written->as_of) return std::nullopt;
  return std::chrono::ceil<std::chrono::milliseconds>(real_time() - written->began);
}

void follower::describe(client::link_row& row) const {
  row.mode = rule_.mode();
  row.note = row.mode == link_mode::good ? "" : rule_.why();
  if (is_read_) return;
  row.other = plain_name(centre_.server().cluster_name);
  row.age = age();
  if (!copy_.mark()) return;
  row.whole = copy_.mark()->whole;
  row.revision = copy_.mark()->revision;
  row.bytes = copy_.mark()->bytes;
}

bool follower::carry(const client::site_row& report) {
  if (!centre_.is_connected()) return false;
  if (!std::exchange(is_delivering_, true)) tasks_.spawn(deliver(report));
  return true;
}

coro::task<void> follower::deliver(client::site_row report) {
  client::client_body body = client::site_report{report};
  const bool was_answered = co_await centre_.notify(std::move(body));
  if (was_answered) reports_.delivered(std::move(report), loop_.now());
  is_delivering_ = false;
}

coro::task<void> follower::run() {
  for (;;) {
    std::optional<trouble> failed;
    try {
      if (loop_.now() >= next_check_ && !engine_.has_pending()) co_await check();
      co_await advance();
      if (copy_.take_written()) rule_.wrote();
      continue;
    } catch (trouble& t) {
      failed = std::move(t);
    } catch (const start_over&) {
      if (copy_.take_written()) rule_.wrote();
      forget();
    }
    next_check_ = loop_.now() + breath;
    if (failed) {
      const unsigned doublings = failed->is_of_write ? std::min(refused_writes_++, pause_doublings_max) : 0;
      begins_anew_ = begins_anew_ || failed->is_of_write;
      next_check_ = std::max(next_check_, checked_at_ + check_every_ * (1 << doublings));
      co_await handle_failure(std::move(*failed));
    }
    co_await loop_.timers().sleep_until(next_check_);
  }
}

void follower::forget() {
  engine_.restart();
  transfer_.reset();
}

coro::task<void> follower::handle_failure(trouble t) {
  const cluster_end* const home = is_read_ ? &centre_ : &own_;
  if (t.silent != home) forget(); // otherwise the mark is as it was, and the pages that have crossed the line count
  if (copy_.take_written()) rule_.wrote();
  reports_.failed(keys_.prefix, t.what, loop_.now());
  if (t.is_refusal)
    rule_.refused(loop_.now(), std::move(t.what));
  else
    rule_.failed(loop_.now(), std::move(t.what));
  tell();
  if (!t.is_refusal && t.silent != home) co_return;
  try {
    co_await mode_key_.show(rule_.mode());
  } catch (const trouble&) { // NOLINT(bugprone-empty-catch): the key's lease ends, and the next check reports it
  }
}

void follower::tell() {
  const std::pair now(rule_.mode(), rule_.is_refused());
  if (std::exchange(told_, now) != now) observer_.mode_changed(keys_.prefix, rule_.mode(), rule_.why());
}

// --- checks ---

/// If the home's keys are a copy themselves, that is said first. Advice to replace the other keys would be wrong then.
coro::task<void> follower::load() {
  std::optional<trouble> refused;
  try {
    co_await copy_.load();
  } catch (trouble& t) {
    if (!t.is_refusal) throw;
    refused = std::move(t);
  }
  if (refused) {
    co_await home_.probe();
    throw std::move(*refused);
  }
  resume();
}

void follower::resume() {
  transfer_.reset();
  engine_.resume(copy_.mark() ? copy_.mark()->revision : revision(), copy_.mark() && copy_.mark()->whole);
}

/// Takes the time before it asks for the home's revision. So that revision has every write from before the time.
coro::task<void> follower::check() {
  checked_at_ = loop_.now();
  const coro::boot_point began = real_time();
  const moment as_of = co_await copy_.time();
  const cluster_id target = (is_read_ ? own_ : centre_).server().cluster;
  if (std::exchange(target_id_, target) != target) {
    forget();
    lineage_.doubt();
  }
  if (!engine_.has_resumed()) co_await load();
  const kv::history_point reached = copy_.mark() ? copy_.mark()->reached() : kv::history_point();
  const source::sighting seen = co_await home_.look(reached);
  if (seen.is_new) { // only the mark is compared with it, so nothing else from earlier answers may be used
    engine_.forget_sightings();
    resume();
  }
  const bool has_rebased = co_await lineage_.judge(seen, as_of, began);
  if (has_rebased) resume();
  rule_.checked(loop_.now(), std::max(centre_.take_slowest(), own_.take_slowest()), standing());
  tell();
  engine_.sighted(seen.latest, {as_of, began});
  engine_.renew();
  co_await mode_key_.show(rule_.mode());
  // The jitter keeps sites apart that came back at the same time. On a long line, checks leave half of the time.
  const coro::duration usual = rule_.mode() == link_mode::strained ? check_every_ * 3 / 5 : check_every_;
  const coro::duration jitter = usual / 1000 * static_cast<std::int64_t>(entropy_.next() % 50);
  next_check_ = std::max(checked_at_ + usual - jitter, loop_.now() + std::max(usual / 2, loop_.now() - checked_at_));
}

mode_rule::standing follower::standing() const {
  using enum mode_rule::standing;
  if (const stamp* oldest = engine_.awaited())
    return real_time() - oldest->began > check_every_ * 4 / 5 ? behind : near;
  const auto old = age();
  return old && *old < 2 * check_every_ && copy_.mark()->whole ? caught_up : near;
}

// --- copying ---

coro::task<void> follower::advance() {
  const bool is_good = rule_.mode() == link_mode::good;
  switch (engine_.next(copy_.limits(), is_good)) {
  case replication::step::resume:
    return check();
  case replication::step::resync:
    return step_transfer();
  case replication::step::write:
    return write();
  case replication::step::follow:
    break;
  }
  return is_good ? follow_changes() : loop_.timers().sleep_until(next_check_);
}

coro::task<void> follower::step_transfer() {
  if (!transfer_) transfer_.emplace(home_, copy_, keys_, engine_.position(), std::exchange(begins_anew_, false));
  const bool is_done = co_await transfer_->step();
  if (!is_done) co_return;
  engine_.resynced(transfer_->take_rest(), transfer_->at());
  transfer_.reset();
  co_await write();
}

coro::task<void> follower::follow_changes() {
  // A watch of a quiet prefix says only at its end how far the home is.
  const auto left = std::max(std::chrono::ceil<std::chrono::milliseconds>(next_check_ - loop_.now()), 1ms);
  const bool is_brief = engine_.awaited() != nullptr;
  auto answer = co_await home_.watch(engine_.position(), is_brief ? std::min(left, breath) : left);
  // Each write waits for a disk, so the pieces of a backlog share one.
  const coro::time_point until = loop_.now() + breath - (is_read_ ? centre_ : own_).round_trip();
  std::size_t changes = 0;
  std::size_t bytes = 0;
  while (answer) {
    const auto& news = std::get<client::watch_reply>(answer->reply.body);
    const revision through = news.next.at.prev();
    const std::size_t piece_bytes = take_changes(news);
    changes += news.events.size();
    bytes += piece_bytes;
    if (piece_bytes < backlog_bytes || engine_.needs_resync() || loop_.now() >= until ||
        !copy_.limits().fits(changes + news.events.size(), bytes + piece_bytes))
      co_return;
    answer = co_await home_.watch(through, 2ms);
  }
  engine_.request_resync();
  co_await loop_.timers().sleep_for(breath);
}

std::size_t follower::take_changes(const client::watch_reply& news) {
  std::size_t bytes = 0;
  for (const kv::event& e : news.events) {
    engine_.changes_of(e.kv.mod_revision)
        .add(std::string(e.kv.key), replication::change::of_key(e.deletion(), std::string(e.kv.value)));
    if (e.kv.mod_revision == news.next.at) engine_.request_resync(); // the answer ends within this revision
    bytes += kv::item_bytes(e.kv);
  }
  engine_.received(news.next.at.prev());
  return bytes;
}

coro::task<void> follower::write() {
  auto batch = engine_.take();
  std::optional<moment> as_of;
  if (batch.as_of) as_of = batch.as_of->as_of;
  co_await copy_.write_whole(std::move(batch.changes), batch.at, as_of);
  engine_.written();
  refused_writes_ = 0;
}

} // namespace quorumd::link
