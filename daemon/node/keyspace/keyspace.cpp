#include "daemon/node/keyspace/keyspace.hpp"

#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/keyspace/upkeep/feature_reports.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {

namespace {
// Shares of the turn's budget.
constexpr int compaction_share = 4;
constexpr int watches_share = 4;
constexpr int reads_share = 2;
constexpr int reads_share_beside_writes = 8; // a put takes several turns, so they are shorter meanwhile
} // namespace

std::uint64_t keyspace_activity::recent(coro::time_point now) {
  const std::int64_t period = now.time_since_epoch() / std::chrono::seconds(10);
  recent_ >>= std::min<std::int64_t>(period - std::exchange(period_, period), 63);
  const std::uint64_t all = requests_ + writes_;
  return recent_ += all - std::exchange(counted_, all);
}

keyspace::keyspace(const keyspace_options& o, const turn_context& c, const dependencies& d)
    : context_{c, d.state, d.ready, d.log, *this}
    , id_(d.id)
    , slice_cost_(o.slice_cost)
    , cluster_(d.cluster)
    , host_(d.host)
    , conditions_(*o.conditions)
    , pending_(d.pending)
    , state_(d.state)
    , memory_(*o.memory)
    , watches_(state_.watches())
    , quota_(state_, c.observer)
    , accounts_(o.passwords, d.passwords, context_)
    , leases_(context_, o.leases)
    , reads_(context_, cluster_, accounts_, leases_, d.ready.recovered(), o.slice_cost, o.pins)
    , sessions_(state_, d.log, o.time_interval)
    , history_(c.loop, state_, d.log, o.compact_every, o.memory, o.grace)
    , joining_(d.ready.joined())
    , followed_(state_.applied()) {
  leases_.attach(state_.store());
  state_.audit_after(d.ready.recovered());
  state_.commit_saved(d.ready.recovered());
  state_.report_lost_rights(watches_);
  state_changed();
}

void keyspace::later(std::function<void()> f) {
  host_.call([f = std::move(f)](keyspace&) { f(); });
}

void keyspace::close() {
  closed_ = true;
  reads_.refuse(request_errc::refused, keyspace_deleted);
  watches_.state_lost();
}

// --- requests ---

void keyspace::admit(write_request r) {
  if (const auto no = context_.admitted.objection_to(r)) return context_.sinks.write_failed(r.to, no.why, no.detail);
  if (closed_) return context_.sinks.failed(r.to, request_errc::refused, keyspace_deleted);
  activity_.count_request();
  context_.queues.expect(std::min(r.deadline, r.leader_by));
  if (accounts_.gate().passes(r)) context_.log.submit(std::move(r));
}

void keyspace::admit(read_request r) {
  context_.stages.read_taken(r);
  if (const auto no = context_.admitted.objection_to(r)) return context_.sinks.failed(r.to, no.why, no.detail);
  if (closed_) return context_.sinks.failed(r.to, request_errc::refused, keyspace_deleted);
  activity_.count_request();
  context_.queues.expect(std::min(r.deadline, r.leader_by));
  if (r.question) leases_.receive(r);
  reads_.add(std::move(r), real_time());
}

void keyspace::answer_question(write_request r) {
  admit(lease_service::as_read(std::move(r)));
}

bool keyspace::ask_ordering(std::uint64_t round) {
  keep_leases();
  if (owes_compaction()) compact_history();
  if (!reads_.queue().has_gathered()) return false;
  reads_.queue().ask(round, real_time());
  return true;
}

void keyspace::keep_leases() {
  const bool leads = context_.log.serving_term() && context_.log.leads_and_is_current();
  if (leads && !leases_.keeper().leads()) sessions_.lead(now());
  if (sessions_.due() != coro::time_point::max()) sessions_.maintain(now());
  for (read_request& r : leases_.follow(leads)) {
    if (leads)
      reads_.serve_now(std::move(r));
    else if (auto question = leases_.as_write(r))
      admit(std::move(*question));
    else
      context_.sinks.failed(r.to, request_errc::not_leader);
  }
  if (leads) leases_.keep_time();
}

void keyspace::reads_confirmed(std::uint64_t number, std::optional<log_index> index) {
  reads_.confirmed(number, index);
}

void keyspace::retry_reads() {
  reads_.queue().retry();
  if (reads_.queue().has_gathered()) context_.wake.set();
}

void keyspace::serve(coro::duration budget) {
  const coro::time_point began = now();
  if (memory_.heap().is_short() || store().standby().is_copying()) reads_.release_compacted();
  history_.retain_recent(began, watches_.count(began) != 0);
  unfinished_ = history_.free_some(budget / compaction_share);
  if (!watches_.serve(context_.loop, context_.leader.missed(began), budget / watches_share)) unfinished_ = true;
  if (unfinished_) context_.wake.set();
  const bool has_writes = pending_.size() != 0 || context_.queues[waits_for::proposal].size() != 0;
  reads_.serve(budget / (has_writes ? reads_share_beside_writes : reads_share));
}

void keyspace::expire(coro::time_point now) {
  accounts_.expire(now);
  reads_.expire(now);
  leases_.expire(now);
}

void keyspace::refuse(request_errc why, std::string_view detail) {
  accounts_.refuse(why, detail);
  reads_.refuse(why, detail);
  leases_.refuse(why, detail);
}

void keyspace::end() {
  accounts_.end();
  reads_.end();
  leases_.end();
}

// --- the state ---

bool keyspace::apply_some() {
  if (state_.idle()) return false;
  const log_index before = state_.applied();
  if (!store().busy()) applying_since_ = context_.stages.turn();
  context_.loop.worked(state_.proceed(slice_cost_));
  if (const auto& at = state_.stopped_at()) context_.fatal.fatal(coro::fatal_cause::version, at->message());
  if (state_.awaits_saved_commit()) context_.log.save_commit();
  if (state_.applied() == before) return true;
  constexpr std::chrono::milliseconds slow_apply{100}; // as in etcd
  if (context_.stages.turn() - std::exchange(applying_since_, context_.stages.turn()) > slow_apply)
    ++context_.stages.metrics().slow_applies;
  state_moved();
  return true;
}

void keyspace::follow_log() {
  if (state_.applied() != followed_ || !context_.ready.holds()) state_moved();
}

void keyspace::state_moved() {
  followed_ = state_.applied();
  state_changed();
  reads_.applied(followed_);
}

void keyspace::replace_state(const std::function<void()>& swap) {
  reads_.begin_anew();
  leases_.detach();
  swap();
  leases_.attach(state_.store());
  state_changed();
  followed_ = state_.applied();
  reads_.applied(state_.applied());
}

/// The state was recovered, went further, or was replaced.
void keyspace::state_changed() {
  if (context_.ready.look()) {
    accounts_.gate().open();
    joining_ = false;
  }
  accounts_.applied();
}

// --- periodic work ---

void keyspace::maintain(coro::duration every) {
  reads_.maintain();
  accounts_.maintain();
  quota_.maintain();
  history_.note_age();
  activity_.recent(now());
  if (!context_.log.serving_term()) return;
  sessions_.maintain(now());
  leases_.maintain(every);
  compact_history();
}

bool keyspace::owes_compaction() const {
  return !closed_ && history_.blocks_puts() && context_.log.serving_term();
}

void keyspace::compact_history() {
  const bool was_sparing = bool(history_.spared());
  history_.compact();
  if (was_sparing != bool(history_.spared()))
    context_.observer.history_spared(client::default_keyspace, history_.spared());
}

bool keyspace::needs_upkeep() const {
  const kv::store& s = store();
  if (reads_.has_pins() || s.retained() != s.compacted() || history_.spared()) return true;
  if (s.settings() && s.settings()->keep_for_ms != 0 && s.current() > s.compacted()) return true;
  return context_.log.serving_term() && s.leases().size() + s.sessions().size() + s.accounts().tokens() != 0;
}

void keyspace::stopped_leading() {
  history_.stop_leading();
  sessions_.stop_leading();
}

void keyspace::note_archiver(const client::log_request& r) {
  std::uint64_t& known_ms = context_.stages.metrics().snapshots_sent.archived_unix_ms;
  const std::uint64_t future_ms = calendar().latest_ms + 1000; // such a time stems from a wrong clock
  if (known_ms > future_ms) known_ms = 0;
  if (r.archived_ms <= future_ms) known_ms = std::max(known_ms, r.archived_ms);
  post_archiver(conditions_, r, now());
}

} // namespace quorumd::node
