#include "daemon/replication/standby/replicator.hpp"

#include "config/phrases/phrases.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <string>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;

constexpr auto heartbeat_every = 1s;
/// Another replicator counts as gone after so long without a step.
constexpr auto other_silence_max = 3s;
constexpr auto reconcile_every = 30s;
constexpr auto retry_pause_min = 500ms;
constexpr auto retry_pause_max = 10s;
constexpr int spare_factor = 19;
constexpr auto spare_pause_max = 5min;
constexpr std::size_t obstacle_bytes_max = 512;
/// While the feed is never idle, the other work gets a turn this often.
constexpr auto feed_turn_max = 50ms;

std::string name_of_source(const mirror::side& s) {
  std::string all;
  for (const coro::endpoint& e : s.endpoints) all += (all.empty() ? "" : ",") + coro::to_string(e);
  return s.keyspace.empty() ? all : std::format("the keyspace {} at {}", s.keyspace, all);
}

} // namespace

bool replicator::is_promoted() const {
  return target_.head().phase == kv::standby_phase::none && target_.head().sequence != steps_before_;
}

void replicator::run() {
  target_.load();
  // A supervisor starts it again after a promotion. With another source, somebody wants a new standby.
  if (is_promoted() && target_.report().source != name_of_source(plan_.from)) steps_before_ = target_.head().sequence;
  lineage_.expect_known_source();
  source_.cluster().before_repetition([this] {
    if (target_.has_opened_since()) throw start_over{}; // by force, so the source may never answer
  });
  try {
    replicate();
  } catch (const failure&) {
    // Another replicator may have promoted the standby meanwhile. The source then no longer matters.
    target_.load();
    if (!is_promoted()) throw;
  }
}

void replicator::replicate() {
  while (!is_promoted()) {
    const coro::time_point began = target_.now();
    try {
      advance();
      continue;
    } catch (const start_over& why) {
      if (why.is_too_large)
        meet_obstacle(std::format("a value after revision {} is too large for quorumd", phrases::grouped(fed_.value())),
                      began);
      must_copy_ = must_copy_ || (why.lacks_history && !why.is_too_large);
    } catch (const obstacle& why) {
      meet_obstacle(why.what(), began);
    } catch (const mirror::replaced_cluster&) {
      lineage_.consider_successor();
    } catch (const stopped& why) {
      if (!plan_.overwrite) stop(why);
      target_.tell(why.what());
      must_copy_ = true;
    }
    engine_.restart();
    feed_.reset();
    promotion_.restart();
    leases_.forget();
    target_.sleep(50ms);
    target_.load();
    const bool has_stepped = has_claimed_ || target_.own_steps() != yielded_after_;
    if (has_stepped && !target_.is_own() && !is_promoted()) wait_for_other_replicator();
  }
}

/// Two would outdate each other's steps for ever.
void replicator::wait_for_other_replicator() {
  target_.tell("another replicator has taken over. This one waits until it ends");
  for (coro::time_point moved = target_.now(); target_.now() - moved < other_silence_max && !is_promoted();) {
    const std::uint64_t sequence = target_.head().sequence;
    target_.sleep(200ms);
    target_.load();
    if (target_.head().sequence != sequence) moved = target_.now();
  }
  has_claimed_ = false;
  yielded_after_ = target_.own_steps();
  must_copy_ = false;
}

/// An attempt may have read all keys of the source, so a long one gets a long pause.
void replicator::meet_obstacle(const std::string& why, coro::time_point attempted) {
  if (std::exchange(obstacle_, why) != why || retry_pause_ == coro::duration())
    target_.tell(std::format("{}. Trying again", why));
  retry_pause_ = std::clamp<coro::duration>(2 * retry_pause_, retry_pause_min, retry_pause_max);
  const coro::duration spared = std::min<coro::duration>((target_.now() - attempted) * spare_factor, spare_pause_max);
  retry_due_ = target_.now() + std::max(retry_pause_, spared);
}

/// It goes on reporting, because a silent replicator would make the source look lost.
void replicator::wait_out_obstacle() {
  if (target_.head().request == kv::standby_request::promote) promotion_.refuse(obstacle_);
  target_.report().source_revision = lineage_.look().latest;
  target_.report().reported_ms = target_.unix_ms();
  copy_from_ = target_.report().source_revision;
  target_.notes().set_obstacle(obstacle_.substr(0, obstacle_bytes_max));
  target_.send(kv::steps::note{});
  has_claimed_ = true;
  target_.sleep(retry_pause_min);
  if (target_.now() >= *retry_due_) retry_due_.reset();
}

/// It takes effect with the next step that the standby accepts.
void replicator::clear_obstacle() {
  if (target_.notes().obstacle().empty()) retry_pause_ = {};
  target_.notes().set_obstacle(accounts_.failure_text().substr(0, obstacle_bytes_max));
}

void replicator::stop(const stopped& why) {
  target_.load();
  const std::string holds =
      target_.is_copying()
          ? "The standby holds a part of an earlier copy"
          : std::format("The standby holds {} at revision {}, and may have the only copy of some writes",
                        phrases::counted(target_.keys(), "key"), phrases::grouped(target_.current().value()));
  target_.report().trouble = why.trouble;
  target_.report().trouble_text = why.what() + (". " + holds);
  const std::string text = target_.report().trouble_text;
  (void)target_.attempt(kv::steps::note{}); // if another replicator came first, it finds the same
  throw target_.with_fence_warning({why.trouble, text});
}

void replicator::advance() {
  if (target_.has_foreign_promotion()) {
    target_.notes().set_stage(checkpoint::FOLLOWING);
    target_.notes().clear_fences();
  }
  // An abort only needs to know that this is the source. Nothing that is wrong with its history may keep it fenced.
  if (promotion_.needs_no_source() || target_.head().request == kv::standby_request::abort) {
    if (!promotion_.needs_no_source()) (void)lineage_.look();
    has_claimed_ = true;
    return promotion_.advance();
  }
  if (retry_due_) return wait_out_obstacle();
  switch (engine_.next(step_limits)) {
  case replication::step::resume:
    return resume();
  case replication::step::resync:
    return begin_copy();
  case replication::step::follow:
    return follow();
  case replication::step::write:
    return write();
  }
}

void replicator::resume() {
  const bool is_new = target_.head().phase == kv::standby_phase::none;
  if (is_new && target_.keys() != 0)
    throw failure(std::format("{} has {}. A standby begins in an empty keyspace", target_.name(),
                              phrases::counted(target_.keys(), "key")));
  const std::uint64_t before_ms = target_.unix_ms();
  const sighting seen = lineage_.look();
  judged_ = source_.cluster().interruptions();
  if (is_new) target_.notes() = {};
  promotion_.reject_late_fence(seen);
  if (seen.is_standby() && (is_new || target_.notes().fence() != 0))
    throw failure("the source is a standby itself. If it is being promoted, run this again afterwards");
  if (is_new) {
    if (seen.history && seen.history->timeline() != 0 && seen.history->timeline() == target_.timeline().value())
      throw failure("the source is the standby itself. Name the standby with --endpoint, and the source with --from");
  } else if (!must_copy_ || !plan_.overwrite) {
    must_copy_ = !lineage_.judge(seen) || must_copy_;
    check_source();
  }
  target_.notes().clear_fence(); // the promotion that fenced this keyspace is over
  engine_.resume(target_.current(), !is_new && !must_copy_);
  if (is_new || must_copy_) return;
  if (target_.report().has_stopped()) target_.report().trouble = kv::standby_trouble::none;
  if (target_.report().trouble == kv::standby_trouble::none) target_.report().trouble_text.clear();
  note_sighting(seen, before_ms);
  keys_.resume();
  accounts_.look_again();
  if (!std::exchange(has_claimed_, true))
    target_.tell(std::format("following {} from revision {}", target_.report().source,
                             phrases::grouped(target_.current().value())));
}

/// A promotion ends first, because a fenced source refuses the reads of a copy.
void replicator::begin_copy() {
  if (promotion_.is_requested()) throw obstacle("the standby needs a new copy");
  if (target_.keys() != 0 && !target_.is_copying()) keys_.check_room();
  const std::uint64_t before_ms = target_.unix_ms();
  const sighting seen = lineage_.look();
  check_source();
  if (seen.latest < target_.current() || (seen.latest == target_.current() && target_.keys() != 0))
    throw failure(std::format(
        "{} has revision {}, and the source has {}. Revisions never go back, so use a new keyspace or cluster",
        target_.name(), phrases::grouped(target_.current().value()), phrases::grouped(seen.latest.value())));
  target_.report() = {.as_of_ms = before_ms};
  target_.notes().set_surplus(INT64_MIN);
  target_.notes().clear_anchor();
  note_sighting(seen, before_ms);
  target_.send(kv::steps::begin_copy{seen.latest});
  has_claimed_ = true;
  must_copy_ = false;
  copy_from_ = {};
  target_.tell(
      std::format("copying {} from revision {} on", target_.report().source, phrases::grouped(seen.latest.value())));
  keys_.resume();
  verifier_.restart();
  accounts_.look_again();
  engine_.resynced({}, seen.latest);
  engine_.written();
}

/// A source cannot be restored from a backup between two calls without an interruption.
void replicator::check_source() {
  if (source_.cluster().interruptions() != judged_) throw start_over{};
}

void replicator::note_sighting(const sighting& seen, std::uint64_t before_ms) {
  if (seen.is_standby() && !promotion_.is_requested())
    throw obstacle("the source is a standby itself. If it has moved, run the replicator with its successor");
  lineage_.note(seen);
  engine_.sighted(seen.latest, before_ms);
  kv::standby_report& r = target_.report();
  r.source = name_of_source(plan_.from);
  r.source_revision = seen.latest;
  r.reported_ms = target_.unix_ms();
  if (target_.current() >= seen.latest) r.as_of_ms = before_ms;
  if ((target_.current() >= seen.latest && !target_.is_copying()) || !accounts_.failure_text().empty())
    clear_obstacle();
  next_heartbeat_ = target_.now() + heartbeat_every;
}

/// Its answer also brings an operator's request.
void replicator::heartbeat() {
  const std::uint64_t before_ms = target_.unix_ms();
  const sighting seen = lineage_.look();
  promotion_.reject_late_fence(seen);
  const std::optional<revision> compacted = target_.is_copying() ? std::nullopt : lineage_.new_compaction();
  check_source();
  note_sighting(seen, before_ms);
  if (compacted)
    target_.send(kv::steps::compact{*compacted});
  else
    target_.send(kv::steps::note{});
  if (seen.latest <= fed_) moved_ = target_.now();
  if (target_.now() - moved_ < watch_timeout_) return;
  watch_timeout_ *= 2; // the watch's connection may be dead, or the source is only slow
  throw start_over{};
}

bool replicator::read_feed(coro::duration timeout) {
  if (!feed_) {
    feed_.emplace(source_, static_cast<std::int64_t>(target_.current().value()));
    fed_ = target_.current();
    moved_ = target_.now();
  }
  return feed_->read(engine_, timeout, [this](source_changes& changes, mvccpb::Event& e) {
    const revision at = mirror::revision_of(e.kv().mod_revision());
    // Each revision has an event. A gap is a raised revision or a lost event, and only a new copy crosses it.
    if (at != fed_.next() && (at != fed_ || at <= target_.current())) throw start_over{.lacks_history = at > fed_};
    fed_ = at;
    moved_ = target_.now();
    watch_timeout_ = plan_.from.timeout;
    changes.add(e);
  });
}

void replicator::write() {
  while (engine_.gather(step_limits) && !feed_->unfinished() && read_feed(0s)) {
  }
  if (!target_.notes().source_is_etcd() && feed_ && feed_->needs_timeline()) {
    const sighting seen = lineage_.look();
    check_source();
    lineage_.note(seen);
    feed_->note_timeline(seen.latest);
  }
  check_source();
  const auto [changes, at, as_of] = engine_.take();
  kv::standby_report& r = target_.report();
  r.as_of_ms = std::max(r.as_of_ms, as_of.value_or(0));
  r.source_revision = std::max(r.source_revision, fed_);
  r.reported_ms = target_.unix_ms();
  clear_obstacle();
  keys_.apply(changes, at);
  engine_.written();
  if (target_.now() >= next_heartbeat_) heartbeat();
}

/// The standby has all whole revisions that have arrived.
void replicator::follow() {
  if (const revision at = feed_ ? feed_->unfinished() : revision()) {
    source_changes& part = engine_.changes_of(at);
    if (!step_limits.fits(part.size(), part.bytes())) {
      check_source();
      keys_.stage(std::exchange(part, {}), at);
    }
  }
  const coro::time_point now = target_.now();
  const bool copies =
      target_.is_copying() && accounts_.is_settled() && !keys_.is_staging() && target_.current() >= copy_from_;
  coro::duration wait = (target_.is_copying() ? next_heartbeat_ : std::min(next_heartbeat_, verifier_.due())) - now;
  if (!accounts_.is_settled() || keys_.is_staging()) wait = 20ms;
  if (copies || promotion_.is_requested()) wait = 1ms;
  if (read_feed(std::max<coro::duration>(wait, 0s)) && now < turn_due_) return;
  turn_due_ = target_.now() + feed_turn_max;

  if (target_.now() >= next_heartbeat_) heartbeat();
  accounts_.maintain();
  if (copies && accounts_.is_settled()) {
    check_source();
    clear_obstacle();
    keys_.copy_page();
    if (!target_.is_copying())
      target_.tell(std::format("the standby has all {} at revision {}", phrases::counted(target_.keys(), "key"),
                               phrases::grouped(target_.current().value())));
  }
  promotion_.advance();
  if (target_.is_copying() || promotion_.is_requested() || is_promoted()) return;
  verifier_.advance(false);
  if (target_.now() < next_reconciliation_) return;
  next_reconciliation_ = target_.now() + reconcile_every; // also if a new lease does not fit
  (void)leases_.reconcile();
}

} // namespace quorumd::standby
