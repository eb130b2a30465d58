#include "daemon/node/hotstuff/hotstuff_cluster.hpp"

#include "config/phrases/phrases.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/health/member_conditions.hpp"
#include "daemon/ledger/succession.hpp"
#include "daemon/node/hotstuff/own_quota.hpp"

#include <algorithm>
#include <chrono>
#include <format>

namespace quorumd::node {
namespace {

constexpr auto farewell_time = std::chrono::seconds(2);
constexpr auto poll_every = std::chrono::seconds(2);
/// Between the probes of two neighbouring seats.
constexpr auto probe_spacing = std::chrono::milliseconds(250);

/// A longer wait is a fault. It leaves time for two view changes.
coro::duration wait_limit(const charter_options& o) {
  return std::max<coro::duration>(std::chrono::seconds(5), 5 * o.timeout);
}

bool asks_to_withdraw(std::span<const std::byte> encoded) {
  return std::ranges::equal(encoded, ledger::withdrawal(ledger::serial_in(encoded), node_id()));
}

std::string as_text(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

void add_usage(client::hotstuff_report& r, const ledger::charter& c, const std::optional<ledger_state>& state) {
  r.level = c.level;
  r.counts_usage = state && state->has_quotas();
  if (!r.counts_usage) return;
  r.unowned_bytes = state->used_by({});
  for (client::seat_row& s : r.seats) {
    s.used_bytes = state->used_by(s.id);
    s.quota_bytes = c.find(s.id)->quota_bytes;
  }
}

/// Below quota_level, the log's time stays ahead when the clocks that moved it are fixed. Empty if it is not ahead.
std::string stuck_time(const ledger::book& book, std::uint64_t calendar_ms) {
  const auto is_earlier = [&](std::uint64_t ms) { return ms + ledger::setback_ms < book.time_ms(); };
  if (book.in_force()->level >= ledger::quota_level || !is_earlier(calendar_ms) || !is_earlier(book.time_by_clocks()))
    return {};
  return std::format(
      "the cluster's time is ahead by {} s, because clocks were wrong. Leases, sessions and the timetable wait for "
      "that long. Any new charter sets the time back: a quorum approves the output of 'quorumd charter next'",
      (book.time_ms() - calendar_ms) / 1000);
}

bool has_failing_disk(const client::status_row& row) {
  return std::ranges::any_of(row.reported,
                             [](const health::condition& c) { return is(c, health::code::disk_failing); });
}

void add_next_weights(client::hotstuff_report& r, const ledger::book& book) {
  for (const hotstuff::seat& next : book.next_seats()) {
    r.next_total += next.weight;
    const auto s = std::ranges::find(r.seats, next.id, &client::seat_row::id);
    if (s != r.seats.end()) s->next_weight = next.weight;
  }
}

} // namespace

hotstuff_cluster::hotstuff_cluster(const turn_context& turn, const hotstuff_options& options,
                                   const hotstuff_resources& outside, state_machine& machine, replica_health& health,
                                   peer_lanes& lanes, block_runner& runner, own_batches& batches,
                                   const core_driver& driver, own_writes& writes, receipt_collector& receipts,
                                   const pledge_board& pledges, hotstuff_snapshots& snapshots)
    : turn_(turn)
    , settings_(options)
    , identity_(options.self)
    , wal_(outside.wal)
    , streams_(outside.peers)
    , reports_(outside.reports)
    , machine_(machine)
    , state_(machine.state_to_change())
    , memory_(machine.queues().memory())
    , health_(health)
    , lanes_(lanes)
    , runner_(runner)
    , batches_(batches)
    , driver_(driver)
    , writes_(writes)
    , receipts_(receipts)
    , pledges_(pledges)
    , snapshots_(snapshots)
    , status_({.self = options.self.id, .group = chain_group, .transport = outside.transport, .source = *this})
    , progress_(wait_limit(options), turn.loop.now())
    , board_(wait_limit(options)) {}

const ledger::charter& hotstuff_cluster::in_force() const {
  return driver_.core() != nullptr ? *driver_.book().in_force() : settings_.charter;
}

node_id hotstuff_cluster::leader() const {
  const hotstuff::core* const core = driver_.core();
  return core != nullptr && core->reaches_quorum() ? core->leader() : node_id();
}

bool hotstuff_cluster::is_named_in(const ledger::charter& c) const {
  return ledger::holder_of(c, settings_.own_key) != nullptr;
}

// --- changes ---

void hotstuff_cluster::admit(const std::vector<wire::member>& also) {
  admitted_ = members_of(driver_.trusted());
  for (const std::vector<wire::member>& more : {members_of(in_force()), also})
    for (const wire::member& m : more)
      if (std::ranges::count(admitted_, m.id, &wire::member::id) == 0) admitted_.push_back(m);
  streams_.admit(log_index(driver_.trusted().serial), admitted_);
}

void hotstuff_cluster::follow_charter() {
  const ledger::charter& c = in_force();
  if (std::exchange(serial_, c.serial) != 0) {
    turn_.observer.ordering_changed(std::format("charter {} is in force", c.serial));
    farewell_ = turn_.loop.now() + farewell_time;
  }
  roster_ = roster_of(members_of(c));
  admit(std::vector(admitted_));
  const bool is_removed = !is_named_in(c) && !is_named_in(driver_.trusted());
  const std::string how = std::format(
      "charter {} has removed this member. It serves no clients. Stop it once the others are in that charter",
      c.serial);
  const bool is_behind = driver_.is_outdated() || snapshots_.repair().is_active();
  turn_.admitted.set_removed(is_removed ? how : is_behind ? waits() : std::string());
  if (!is_removed) return;
  turn_.observer.ordering_trouble(how);
  turn_.queues.refuse(request_errc::not_leader, how);
  turn_.queues[waits_for::leader].end();
}

void hotstuff_cluster::follow() {
  const hotstuff::core* const core = driver_.core();
  const bool is_first_epoch = core != nullptr && !epoch_;
  if (in_force().serial != serial_ || is_first_epoch) follow_charter();
  if (std::exchange(has_quorum_, bool(leader())) != bool(leader())) {
    writes_.set_quorum(has_quorum_);
    has_quorum_ ? turn_.leader.found() : turn_.leader.lost(turn_.loop.now());
    // Links need the cluster's time for their first checkpoint.
    if (has_quorum_ && !turn_.admitted.is_closed()) status_.learn_time(turn_.loop.calendar_ms(), turn_.loop.now());
  }
  if (core == nullptr) return;
  if (accused_.size() != core->accusations().size() || core->members().epoch != epoch_) {
    accused_.clear();
    for (const hotstuff::evidence& e : core->accusations())
      accused_[e.member] = "it has voted for two blocks in one round";
  }
  if (core->members().epoch == epoch_ && core->view() == view_) return;
  epoch_ = core->members().epoch;
  view_ = core->view();
  ++turn_.stages.metrics().leader_changes;
  turn_.observer.ordering_changed(
      std::format("epoch {}, view {}: {} leads", epoch_.value(), view_.value(), driver_.name_of(core->leader())));
}

void hotstuff_cluster::maintain() {
  status_.expire(turn_.loop.now());
  measure();
  if (!farewell_ || turn_.loop.now() < *farewell_) return;
  farewell_.reset();
  admit({});
}

// --- health ---

void hotstuff_cluster::measure() {
  const coro::time_point now = turn_.loop.now();
  board_.applied(state_.applied(), now);
  board_.forget_if([this](node_id id) { return !roster_.records.contains(id); });
  if (now - status_.asked_at() >= poll_every && !turn_.admitted.is_closed())
    collect_status([](const std::vector<client::status_row>&) {});
  const hotstuff::core* const core = driver_.core();
  if (core == nullptr) return;
  const auto seat = core->members().seat_of(identity_.id);
  const bool may_vote = seat && core->members().seats[*seat].weight != 0 && has_quorum_ && !core->has_timed_out();
  const hotstuff::round voted = core->saved().signer.last_vote.value_or(hotstuff::vote()).at;
  progress_.observe({.committed = core->committed().value(),
                     .own_applied = runner_.ledger()->book.head_of(identity_.id).sequence,
                     .vote_wait = driver_.journal_wait(),
                     .own_waits = !batches_.empty(),
                     .owes_vote = may_vote && voted < driver_.book().anchor().root.at},
                    now);
}

bool hotstuff_cluster::wants_probe() const {
  const hotstuff::core& core = *driver_.core();
  const auto seat = static_cast<int>(core.members().seat_of(identity_.id).value_or(0));
  return progress_.wants_probe(core.committed().value(), seat * probe_spacing);
}

void hotstuff_cluster::take(node_id from, const wire::status_answer& m) {
  wire::decoded<client::status_row> row = client::decode_status(m.row);
  if (row.has_value()) board_.heard(from, *row);
  status_.answered(turn_.loop.now(), from, m.id, std::move(row));
}

/// A probe's read proves a commit, but the others commit without this member's disk. A full one has its own alarm.
void hotstuff_cluster::add_stalled_vote(client::status_row& row) const {
  if (driver_.journal_wait() < wait_limit(settings_) || !wal_.accepting_puts()) return;
  row.reported.push_back({.code = name_of(health::code::vote_stalled),
                          .member = row.name,
                          .title = std::format("{} is not ready", phrases::escaped_text(row.name)),
                          .text = std::format("Its vote has waited for its disk for {} s.",
                                              driver_.journal_wait() / std::chrono::seconds(1)),
                          .advice = "Repair or relieve that disk."});
}

bool hotstuff_cluster::reads_await_commit() const {
  const bool waits_for_disk = runner_.wants_snapshot() || !wal_.has_room();
  return has_quorum_ && !waits_for_disk && !snapshots_.is_pulling();
}

// --- status ---

client::status_row hotstuff_cluster::own_row() const {
  client::status_row row = health_.row();
  row.role = leads() ? raft::role::leader : raft::role::follower;
  row.leader = leader();
  row.term = current_term();
  row.commit = row.applied;
  row.clock_skew_ms = status_.own_skew_ms(row.calendar_ms, turn_.loop.now());
  for (const ledger::charter_member& m : in_force().members)
    if (m.id() != identity_.id && !lanes_.is_connected(m.id())) row.unreached.push_back(m.id());
  if (driver_.core() != nullptr && driver_.core()->has_timed_out()) row.votes = client::voter_state::timed_out;
  if (progress_.misses_votes() || snapshots_.repair().is_active()) row.votes = client::voter_state::not_voting;
  if (progress_.votes_slowly() || has_failing_disk(row)) row.votes = client::voter_state::slow_disk;
  add_stalled_vote(row);
  return row;
}

client::status_row hotstuff_cluster::own_status() const {
  client::status_row row = own_row();
  row.hotstuff = report();
  return row;
}

/// The rows of other members are only their words. So they name neither a member nor an address, and cause no lag.
void hotstuff_cluster::collect_status(status_receiver done) {
  status_.collect(turn_.loop.now(), [this, done = std::move(done)](std::vector<client::status_row> rows) {
    // A charter may have removed a member while the rows were collected.
    std::erase_if(rows, [this](const client::status_row& row) { return !roster_.records.contains(row.id); });
    if (std::ranges::count(rows, identity_.id, &client::status_row::id) == 0) rows.push_back(own_row());
    for (const client::status_row& row : rows)
      row.error.empty() ? board_.was_in_time(row.id) : board_.missed(row.id, turn_.loop.now());
    for (client::status_row& row : rows) {
      row.lag = row.error.empty() ? state_.applied() - std::min(row.applied, state_.applied()) : 0;
      row.hotstuff = row.id == identity_.id ? std::optional(report()) : std::nullopt;
      if (row.hotstuff) continue;
      row.name = roster_.name_of(row.id);
      row.address.clear();
      row.role = row.id == leader() ? raft::role::leader : raft::role::follower;
      row.witness = false;
      row.timing.reset();
      const bool disk_fails = has_failing_disk(row);
      row.reported.clear();
      if (disk_fails)
        row.reported.push_back(health::failing_disk(row.name, "By its own word, it cannot sync its log."));
      if (!row.memory_alarm.empty()) row.memory_alarm = "its memory is full";
      row.settings = state_.store().settings();
      std::erase_if(row.version, [](char c) { return c <= ' ' || c > '~'; });
    }
    done(rows);
  });
}

std::string hotstuff_cluster::waits() const {
  if (snapshots_.repair().is_active()) return snapshots_.repair().waits();
  if (snapshots_.is_pulling()) return "this member fetches a snapshot";
  if (driver_.is_outdated())
    return "this member waits for a snapshot of the charter in cluster.charter, and no longer trusts the earlier "
           "members. If that charter is not in force yet, put the earlier file back";
  if (driver_.core() == nullptr && in_force().serial == 1)
    return "this member waits for the charter's backup. Members with more than a third of the weight in one row must "
           "start with hotstuff.backup";
  if (driver_.core() == nullptr)
    return "this member waits for a snapshot. The others admit it once a quorum has approved its charter";
  if (!is_named_in(in_force())) return "the charter in force does not name this member";
  const auto delay = driver_.book().delayed();
  if (is_time_ahead()) return stuck_time(driver_.book(), turn_.loop.calendar_ms());
  if (!delay) return {};
  std::vector<std::string> names;
  const std::vector<ledger::pledge> pledged = pledges_.fresh();
  for (const node_id id : delay->silent)
    if (in_force().find(id) != nullptr && !std::ranges::contains(pledged, id, &ledger::pledge::member))
      names.push_back(driver_.name_of(id));
  const std::string change = delay->of_charter ? "the approved charter" : "the timetable's next row";
  if (names.empty()) return std::format("{} waits for a quorum of its weights whose members reach each other", change);
  return std::format("{} waits for a quorum of its weights. These members {}, or their clocks are behind: {}", change,
                     driver_.book().takes_pledges() ? "are out of reach or cannot vote" : "are away", joined(names));
}

/// A repair or a delayed charter matters more.
bool hotstuff_cluster::is_time_ahead() const {
  if (driver_.core() == nullptr || snapshots_.repair().is_active()) return false;
  const auto delay = driver_.book().delayed();
  return (!delay || !delay->of_charter) && !stuck_time(driver_.book(), turn_.loop.calendar_ms()).empty();
}

std::string hotstuff_cluster::approval_of(node_id id) const {
  const auto approved = driver_.core() != nullptr ? driver_.book().approval_of(id) : std::nullopt;
  if (!approved || *approved == settings_.keys->hash(ledger::withdrawal(in_force().serial + 1, id))) return {};
  return hex_of_bytes(*approved);
}

client::hotstuff_report hotstuff_cluster::report() const {
  const ledger::charter& c = in_force();
  const hotstuff::core* const core = driver_.core();
  client::hotstuff_report r{.serial = c.serial,
                            .charter = hex_of_bytes(settings_.keys->hash(ledger::encode(c))),
                            .waits = waits(),
                            .is_time_ahead = is_time_ahead()};
  for (const hotstuff::seat& s :
       core != nullptr ? core->members().seats : c.seats_in(c.slot_at(turn_.loop.calendar_ms()))) {
    r.seats.push_back({.id = s.id,
                       .name = c.find(s.id)->name,
                       .weight = s.weight,
                       .connected = s.id == identity_.id || lanes_.is_connected(s.id),
                       .accused = accused_.contains(s.id),
                       .refused = lanes_.refused(s.id),
                       .approves = approval_of(s.id),
                       .is_awaited = core != nullptr && core->is_awaited(s.id)});
  }
  add_usage(r, c, runner_.ledger());
  if (core == nullptr) return r;
  board_.judge(r.seats, own_row(), turn_.loop.now());
  r.stalled_ms = static_cast<std::uint64_t>(progress_.stall() / std::chrono::milliseconds(1));
  r.epoch = core->members().epoch.value();
  r.view = core->view().value();
  r.height = core->committed().value();
  r.timeout_ms = static_cast<std::uint64_t>(core->current_timeout().count());
  r.next_row_ms = driver_.book().next_row_ms();
  add_next_weights(r, driver_.book());
  return r;
}

/// This member's quota limits the copies that it may write.
client::links_reply hotstuff_cluster::links() const {
  client::links_reply all = reports_.links();
  const ledger::charter_member* const self = in_force().find(identity_.id);
  if (self == nullptr) return all;
  const kv::copy_limits limits(state_.store(), memory_.free_bytes(), 0,
                               own_quota(identity_.id, runner_, state_.store()));
  for (client::link_row& row : all.rows)
    if (row.is_copy && std::ranges::any_of(self->prefixes, [&](const auto& p) { return row.prefix.starts_with(p); }))
      row.limit_bytes = limits.of(row.prefix);
  return all;
}

client::members_reply hotstuff_cluster::members() const {
  const wire::local_identity& self = identity_;
  client::members_reply all{.cluster = self.cluster,
                            .cluster_name = self.cluster_name,
                            .index = log_index(in_force().serial),
                            .from_leader = true,
                            .term = current_term()};
  for (const ledger::charter_member& m : in_force().members) {
    const bool is_self = m.id() == self.id;
    all.rows.push_back({.id = m.id(),
                        .name = m.name,
                        .address = m.address,
                        .client_address = is_self ? self.client_address : "",
                        .leader = m.id() == leader(),
                        .connected = is_self || lanes_.is_connected(m.id()),
                        .incarnation = recorded_for(m.id()),
                        .urls = "https://" + m.address,
                        .client_urls = is_self ? self.client_urls : ""});
  }
  return all;
}

// --- requests ---

client::charter_reply hotstuff_cluster::charter_now() const {
  client::charter_reply r{.charter = as_text(ledger::encode(in_force())), .evidence = {}};
  const hotstuff::core* const core = driver_.core();
  for (const hotstuff::evidence& e : core != nullptr ? core->accusations() : std::vector<hotstuff::evidence>())
    for (const hotstuff::vote& v : {e.first, e.second})
      r.evidence.push_back({e.member, as_text(core->signatures().vote_text(v.epoch, v.at, v.block)), as_text(v.value)});
  return r;
}

std::optional<ledger::objection> hotstuff_cluster::objection_to_approval(std::span<const std::byte> encoded) const {
  using ledger::objection;
  using topic = objection::topic;
  const ledger::charter& now = in_force();
  if (driver_.core() == nullptr)
    return objection{topic::approver, std::format("its approval does not count yet: {}", waits())};
  if (!is_named_in(now))
    return objection{topic::approver, "the charter in force does not name this member, so its approval does not count"};
  if (asks_to_withdraw(encoded)) {
    if (ledger::serial_in(encoded) == now.serial + 1) return std::nullopt;
    return objection{topic::identity, std::format("charter {} is in force already", now.serial)};
  }
  const std::optional<ledger::charter> next = ledger::decode_charter(encoded);
  if (!next) return objection{topic::approver, "this member's version cannot read the charter"};
  const auto is_proven = [this](const ledger::charter_member& m) {
    return m.id() == identity_.id || lanes_.is_connected(m.id());
  };
  return ledger::objection_to_successor(now, *next, driver_.book().chain(), turn_.loop.calendar_ms(), is_proven);
}

void hotstuff_cluster::ask_charter(const client::charter_request& r, const credentials_ref& by,
                                   coro::time_point deadline, charter_receiver done) {
  const auto encoded = std::as_bytes(std::span(r.approves));
  if (encoded.empty() && driver_.core() == nullptr)
    return done(
        {.error = request_errc::refused,
         .text = std::format(
             "the charter in force is not known to this member, and its approval does not count yet: {}", waits())});
  if (encoded.empty() || (driver_.core() != nullptr && r.approves == charter_now().charter))
    return done({.reply = charter_now()});
  if (turn_.admitted.is_closed())
    return done({.error = request_errc::shutting_down, .text = describe(request_errc::shutting_down)});
  if (const auto tried = ledger::dry_run_in(encoded); !tried.empty()) {
    const auto no = objection_to_approval(tried);
    // The others may have put the charter in force since the command looked.
    if (!no || as_text(tried) == charter_now().charter) return done({.reply = charter_now()});
    return done({.error = request_errc::refused, .text = std::format("{}{}", ledger::dry_run_objection, no->text)});
  }
  if (const auto no = objection_to_approval(encoded)) return done({.error = request_errc::refused, .text = no->text});
  const bool withdraws = asks_to_withdraw(encoded);
  machine_.accounts().guard().audit(
      by, {.action = withdraws ? "charter withdraw" : "charter approve",
           .object = withdraws ? approval_of(identity_.id) : hex_of_bytes(settings_.keys->hash(encoded))});
  auto answer = [this, done = std::move(done)](request_errc why) {
    done(why == request_errc::none ? charter_answer{.reply = charter_now()}
                                   : charter_answer{.error = why, .text = describe(why)});
  };
  writes_.add_approval(withdraws ? ledger::withdrawal(in_force().serial + 1, identity_.id)
                                 : hotstuff::bytes(encoded.begin(), encoded.end()),
                       {deadline, std::move(answer)});
}

} // namespace quorumd::node
