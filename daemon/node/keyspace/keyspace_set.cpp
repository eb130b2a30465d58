#include "daemon/node/keyspace/keyspace_set.hpp"
#include "consensus/types/planted.hpp"

namespace quorumd::node {

keyspace_set::keyspace_set(const keyspace_options& o, const turn_context& c, const dependencies& d, origin from,
                           const connector& connect)
    : recovered_(std::exchange(from.state.tenants, {}))
    , pending_([&failures = c.failures](const pending_table::record& r, request_errc why) { failures.fail(r.to, why); })
    , state_(std::move(from.state), from.witness, pending_, c.sinks, c.observer, with_one_counter(o).watches)
    , ready_(from.member, state_)
    , queues_(state_, pending_, c.sinks, o.memory)
    , consensus_(connect(*this))
    , default_(o, c, {{}, state_, ready_, consensus_.log, consensus_.cluster, d.host, pending_, d.passwords})
    , context_{.turn = c,
               .options = with_one_counter(o),
               .store = d.store,
               .passwords = d.passwords,
               .pending = pending_,
               .queues = queues_,
               .of_default = default_,
               .host = d.host,
               .log = consensus_.log,
               .scheduler = turns_,
               .worker = d.worker}
    , turns_(context_)
    , table_(context_, turns_)
    , catalog_(context_, table_) {
  context_.options.compact_every = {};
  context_.options.passwords = o.passwords.for_tenant();
  queues_.set_owner(table_);
  c.queues.set(waits_for::commit, pending_);
  c.queues.set(waits_for::keyspace, turns_);
  if (!recovered_.empty()) table_.replace_stores(recovered_);
  recovered_.clear();
  queues_.look();
  open_when_ready();
}

/// The client port keeps the last delivery's bytes by its number.
keyspace_options keyspace_set::with_one_counter(keyspace_options o) {
  if (!planted(bug::own_delivery_numbers)) o.watches.deliveries = &deliveries_;
  return o;
}

keyspace_totals keyspace_set::totals() const {
  keyspace_totals sum{.count = table_.all().size(), .visits = turns_.visits()};
  const coro::time_point now = default_.now();
  for (const auto& [name, t] : table_.all()) {
    keyspace& k = t->the_keyspace();
    sum.keys += k.store().keys();
    sum.stored_bytes += k.store().stored_bytes();
    sum.leases += k.store().leases().size();
    sum.watches += k.watching().count(now);
    sum.full += k.quota().is_full() ? 1U : 0U;
  }
  return sum;
}

// --- requests ---

keyspace* keyspace_set::keyspace_for(kv::keyspace_id id, const reply_to& to) {
  if (!id) return &default_;
  if (tenant* const t = table_.get(id)) {
    turns_.wake(*t);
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
    return context_.turn.failures.fail(r.to, no.why, no.detail);
  context_.turn.queues.expect(r.deadline);
  context_.log.submit(std::move(r));
}

void keyspace_set::admit(read_request r) {
  // The health of `default` stands for the whole member.
  if (!r.needs_data && !r.stale && !r.keyspace)
    if (const std::string why = consensus_.cluster.trouble_elsewhere(); !why.empty())
      return context_.turn.sinks.failed(r.to, request_errc::no_quorum, why);
  if (keyspace* const k = keyspace_for(r.keyspace, r.to)) k->admit(std::move(r));
}

void keyspace_set::answer_question(write_request r) {
  if (keyspace* const k = keyspace_for(r.keyspace, r.to)) k->answer_question(std::move(r));
}

void keyspace_set::room_returned() {
  turns_.each_active([](keyspace& k) { k.room_returned(); });
}

void keyspace_set::retry_reads() {
  turns_.each_active([](keyspace& k) { k.retry_reads(); });
}

void keyspace_set::reads_confirmed(std::uint64_t number, std::optional<log_index> index) {
  const auto round = rounds_.extract(number);
  if (!round) return default_.reads_confirmed(number, index);
  for (const auto& [id, its_number] : round.mapped())
    if (tenant* const t = table_.get(id))
      t->the_keyspace().reads_confirmed(its_number,
                                        planted(bug::read_ignores_queue)
                                            ? std::min(index, std::optional(t->the_keyspace().state().applied()))
                                            : index);
}

// --- a turn ---

void keyspace_set::maintain_memory() {
  queues_.count_memory();
  const std::uint64_t most = queues_.memory().history_bytes_max();
  if (most >= queues_.stored_bytes() || !context_.log.serving_term()) return;
  table_.each([&](tenant& t) { // an idle keyspace does not compact by itself
    if (t.the_keyspace().store().history_bytes() > most) turns_.wake(t);
  });
}

void keyspace_set::maintain() {
  maintain_memory();
  default_.maintain();
  table_.maintain();
  std::erase_if(rounds_, [this](const auto& round) { // the question or its answer was lost
    return std::ranges::none_of(round.second, [this](const auto& asked) {
      tenant* const t = table_.get(asked.first);
      return t != nullptr && t->the_keyspace().awaits_confirmation(asked.second);
    });
  });
}

void keyspace_set::open_when_ready() {
  if (!table_.is_complete() && default_.ready().holds()) table_.open();
}

void keyspace_set::follow_standing() {
  const command_log& log = context_.log;
  const standing now{.leads_in = log.leads_and_is_current() ? log.serving_term() : term(),
                     .leaderless = context_.turn.leader.missed(default_.now()),
                     .ready = default_.ready().holds()};
  if (now == standing_) return;
  open_when_ready();
  const bool was_ready = std::exchange(standing_, now).ready;
  if (was_ready && planted(bug::forget_idle_leases)) return;
  table_.each([this](tenant& t) { turns_.wake(t); });
}

void keyspace_set::ask_ordering() {
  default_.ask_ordering();
  if (!queues_.is_shared()) return;
  follow_standing();
  turns_.ask_ordering();
  if (context_.asking.empty()) return;
  rounds_.emplace(++last_round_, std::exchange(context_.asking, {}));
  context_.log.confirm_reads(last_round_);
}

bool keyspace_set::apply_some() {
  if (!queues_.is_shared()) return default_.apply_some();
  stage_recorder& stages = context_.turn.stages;
  const bool default_worked = default_.apply_some();
  stages.slice_begins();
  const bool others_worked = turns_.apply_some();
  queues_.look();
  if (!default_worked && !others_worked && measured_ == queues_.reached()) return false;
  stages.slice_ends(std::exchange(measured_, queues_.reached()), queues_.reached());
  context_.log.applied();
  default_.follow_log();
  if (default_.ready().holds() != standing_.ready) follow_standing();
  return true;
}

void keyspace_set::serve(coro::duration budget) {
  queues_.count_memory();
  if (!queues_.is_shared()) {
    open_when_ready();
    return default_.serve(budget);
  }
  default_.serve(budget / 2);
  turns_.serve(budget / 2);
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
