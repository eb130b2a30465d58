#include "daemon/node/keyspace/keyspace_set.hpp"
#include "daemon/health/member_conditions.hpp"
#include "daemon/health/standby_conditions.hpp"
#include "daemon/node/keyspace/upkeep/feature_reports.hpp"
#include <algorithm>
#include <format>

namespace quorumd::node {

keyspace_set::keyspace_set(const keyspace_options& o, const turn_context& c, const dependencies& d, origin from,
                           const connector& connect)
    : recovered_(std::exchange(from.state.tenants, {}))
    , pending_(c.sinks)
    , state_(std::move(from.state), from.witness, pending_, c.sinks, c.observer, with_one_counter(o).watches)
    , ready_(from.member, state_)
    , queues_(state_, pending_, c.sinks, o.memory)
    , consensus_(connect(*this))
    , root_(o, c, {{}, state_, ready_, consensus_.log, consensus_.cluster, d.host, pending_, d.passwords})
    , context_{.turn = c,
               .options = with_one_counter(o),
               .passwords = d.passwords,
               .pending = pending_,
               .queues = queues_,
               .root = root_,
               .host = d.host,
               .log = consensus_.log,
               .scheduler = turns_,
               .worker = d.worker}
    , turns_(c, root_)
    , table_(context_, turns_)
    , catalog_(context_, table_)
    , settings_(o.initial, state_, consensus_.log, c.observer, o.enforces_settings, o.derived)
    , measured_(queues_.reached())
    , group_(d.group) {
  context_.options.compact_every = {};
  context_.options.passwords = o.passwords.for_tenant();
  queues_.set_owner(table_);
  c.queues.set(waits_for::commit, pending_);
  c.queues.set(waits_for::keyspace, turns_);
  if (!recovered_.empty()) table_.replace_stores(recovered_);
  recovered_.clear();
  queues_.look();
  if (ready_.holds()) table_.open();
}

/// The client port keeps the last delivery's bytes by its number.
keyspace_options keyspace_set::with_one_counter(keyspace_options o) {
  o.watches.deliveries = &deliveries_;
  return o;
}

keyspace_totals keyspace_set::totals() const {
  keyspace_totals sum{.count = table_.all().size(), .visits = turns_.visits()};
  const coro::time_point now = root_.now();
  for (const auto& [name, t] : table_.all()) {
    keyspace& k = t->the_keyspace();
    sum.keys += k.store().keys();
    sum.stored_bytes += k.store().stored_bytes();
    sum.leases += k.store().leases().size();
    sum.watches += k.watching().count(now);
    sum.full += k.quota().is_full() ? 1U : 0U;
    sum.offer({k.quota().is_full(), k.store().stored_bytes(), name, t->record().settings.quota_bytes, k.store().keys(),
               k.store().current().value()});
  }
  return sum;
}

// --- requests ---

keyspace* keyspace_set::keyspace_for(kv::keyspace_id id, const reply_to& to) {
  if (!id) return &root_;
  if (tenant* const t = table_.get(id)) {
    turns_.wake(t->the_keyspace());
    return &t->the_keyspace();
  }
  // A new leader may have yet to apply the creation, which the member that asks knows of.
  if (table_.listed().has_created(id))
    context_.turn.sinks.failed(to, request_errc::refused, keyspace_deleted);
  else
    context_.turn.sinks.failed(to, request_errc::not_applied);
  return nullptr;
}

void keyspace_set::admit(write_request r) {
  if (r.keyspace != kv::catalog_keyspace) {
    if (keyspace* const k = keyspace_for(r.keyspace, r.to)) k->admit(std::move(r));
    return;
  }
  // Another member forwards a change of the catalog, which may be the first.
  if (const auto no = context_.turn.admitted.objection_to(r))
    return context_.turn.sinks.write_failed(r.to, no.why, no.detail);
  context_.turn.queues.expect(r.deadline);
  context_.log.submit(std::move(r));
}

void keyspace_set::admit(read_request r) {
  if (!r.needs_data && !r.stale && root_.corrupt().empty()) { // a probe; corruption has an error code of its own
    client::status_row own = consensus_.cluster.own_status();
    if (r.keyspace) own.further.clear(); // only the root keyspace stands for all groups
    if (const auto c = health::unreadiness_of(own))
      return context_.turn.sinks.failed(r.to, request_errc::no_quorum, std::format("{}. {}", c->title, c->text));
  }
  if (keyspace* const k = keyspace_for(r.keyspace, r.to)) k->admit(std::move(r));
}

void keyspace_set::answer_question(write_request r) {
  if (keyspace* const k = keyspace_for(r.keyspace, r.to)) k->answer_question(std::move(r));
}

void keyspace_set::revocation_proposed(kv::keyspace_id in, lease_id lease, log_index index) {
  if (!in)
    root_.revocation_proposed(lease, index);
  else if (tenant* const t = table_.get(in))
    t->the_keyspace().revocation_proposed(lease, index);
}

void keyspace_set::room_returned() {
  turns_.each_active([](keyspace& k) { k.room_returned(); });
}

void keyspace_set::retry_reads() {
  turns_.each_active([](keyspace& k) { k.retry_reads(); });
}

void keyspace_set::reads_confirmed(std::uint64_t number, std::optional<log_index> index) {
  turns_.each_active([&](keyspace& k) { k.reads_confirmed(number, index); });
}

// --- a turn ---

void keyspace_set::maintain_memory() {
  queues_.count_memory();
  const bool is_short = queues_.memory().heap().is_short();
  const bool may_exceed = context_.log.serving_term() && queues_.memory().history_bytes_max() <
                                                             std::max(queues_.stored_bytes(), queues_.memory_bytes());
  if (!may_exceed && !is_short) return;
  each([&](keyspace& k) { // an idle keyspace frees nothing by itself
    kv::store& s = k.state_to_change().store();
    if ((may_exceed && s.history_bytes() > queues_.memory().history_bytes_max(s)) ||
        (is_short && (s.is_pinned() || s.retained() != s.compacted() || s.the_compactor().deleted_bytes() != 0)))
      turns_.wake(k);
  });
}

void keyspace_set::begin_moving_if_due() {
  kv::page_heap& pages = state_.store().pages();
  if (!pages.is_pass_due(queues_.memory().heap().room_bytes())) return;
  each([this, pass = pages.begin_pass()](keyspace& k) {
    k.state_to_change().store().begin_moving(pass);
    turns_.wake(k);
  });
}

/// Visits every tenant, so it is rarer where there are many.
void keyspace_set::report_full_tenants() {
  if (queues_.applied() == tenants_judged_at_ || root_.now() < next_judgement_) return;
  if (table_.all().empty() && next_judgement_ == coro::time_point()) return;
  tenants_judged_at_ = queues_.applied();
  next_judgement_ = root_.now() + std::chrono::microseconds(200) * table_.all().size();
  std::uint64_t count = 0;
  std::vector<std::string> names;
  for (const auto& [name, t] : table_.all())
    if (t->the_keyspace().quota().is_full() && ++count <= keyspace_totals::named_max) names.emplace_back(name);
  post_full_tenants(conditions(), group_, count, std::move(names));
}

/// Likewise. A lag grows without any entry.
void keyspace_set::report_standbys() {
  constexpr std::size_t reported_max = 8;
  if (!root_.store().standby().is_supported() || queues_.applied() == standbys_sought_at_) return;
  if (root_.now() < next_standby_report_) return;
  next_standby_report_ = root_.now() + std::chrono::microseconds(200) * table_.all().size();
  const std::uint64_t now_ms = root_.calendar().earliest_ms;
  std::vector<health::condition> all;
  const auto add = [&](const std::string& name, const keyspace& k) {
    if (k.store().standby().is_active())
      all.push_back(health::condition_of_standby(name, k.store().standby().head(), now_ms));
  };
  add(std::string(client::default_keyspace), root_);
  for (const auto& [name, t] : table_.all()) add(name, t->the_keyspace());
  standbys_sought_at_ = all.empty() ? queues_.applied() : log_index();
  std::ranges::stable_sort(all, {}, &health::condition::how);
  all.resize(std::min(all.size(), reported_max));
  conditions().post(std::format("standbys {}", group_.value()), std::move(all));
}

void keyspace_set::maintain() {
  maintain_memory();
  report_full_tenants();
  report_standbys();
  table_.maintain();
  settings_.maintain();
  const term leads_in = context_.log.serving_term();
  if (leads_in && context_.log.leads_and_is_current()) settings_.begin(leads_in); // it builds on the stored ones
}

void keyspace_set::follow_standing() {
  command_log& log = context_.log;
  const standing now{.leads_in = log.leads_and_is_current() ? log.serving_term() : term(),
                     .leaderless = context_.turn.leader.missed(context_.turn.stages.turn()),
                     .ready = ready_.holds()};
  if (now == standing_) return;
  if (now.ready && !table_.is_complete()) {
    if (state_.applied() > ready_.recovered()) log.save_commit(); // the next start is ready without a leader
    table_.open();
  }
  standing_ = now;
  each([this](keyspace& k) { turns_.wake(k); });
}

void keyspace_set::ask_ordering() {
  follow_standing();
  if (turns_.ask_ordering(last_round_ + 1)) context_.log.confirm_reads(++last_round_);
}

bool keyspace_set::apply_some() {
  const log_index saved = state_.saved_commit();
  if (!turns_.can_apply(saved) && measured_ == queues_.reached()) return false;
  if (queues_.is_paused()) return false;
  context_.turn.stages.slice_begins();
  turns_.apply_some(saved);
  queues_.look();
  context_.turn.stages.slice_ends(std::exchange(measured_, queues_.reached()), queues_.reached());
  context_.log.applied();
  root_.follow_log();
  if (ready_.holds() != standing_.ready) follow_standing();
  return true;
}

void keyspace_set::serve(coro::duration budget) {
  queues_.count_memory();
  queues_.memory().measure(context_.turn.stages.turn());
  begin_moving_if_due();
  turns_.serve(budget);
}

void keyspace_set::replace_state(const std::function<void()>& swap) {
  root_.replace_state(swap);
  measured_ = queues_.reached();
}

bool keyspace_set::has_pages_left() const {
  bool any = false;
  each([&any](const keyspace& k) { any = any || k.has_pages_left(); });
  return any;
}

void keyspace_set::stopped_leading() {
  each([](keyspace& k) { k.stopped_leading(); });
}

void keyspace_set::state_lost() {
  each([](keyspace& k) { k.state_lost(); });
}

} // namespace quorumd::node
