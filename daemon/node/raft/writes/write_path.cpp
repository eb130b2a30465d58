#include "daemon/node/raft/writes/write_path.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/common/requests/reply_estimate.hpp"

#include <algorithm>
#include <format>
#include <string>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::size_t write_cost = 256; // a command costs that much in addition to its bytes
// A keyspace's writes in flight may add four times write_limits::ahead_bytes_max. Small puts stay below that.
constexpr std::size_t growth_factor = 4;

std::size_t payload_bytes(const write_request& r) {
  return r.command.payload().size();
}

/// A client's change of settings follows the leader's own. Otherwise one of them would be lost.
bool awaits_leaders_settings(const write_request& r, const state_machine& machine) {
  if (r.keyspace || !machine.has_due_settings()) return false;
  const auto command = kv::decode_command(r.command.payload());
  return command && std::holds_alternative<kv::configure>(command->what);
}

} // namespace

write_path::write_path(const turn_context& turn, const raft_ordering_options& options, const raft_resources& outside,
                       raft::core& core, const raft::soft_state& soft, peer_map& peers, state_machine& machine,
                       command_log& commands_log, time_stamps& stamps)
    : turn_(turn)
    , limits_(options)
    , core_(core)
    , soft_(soft)
    , peers_(peers)
    , transport_(outside.transport)
    , wal_(outside.wal)
    , machine_(machine)
    , state_(machine.state_to_change())
    , commands_log_(commands_log)
    , stores_(machine.queues())
    , pending_(machine.pending())
    , stamps_(stamps)
    , replies_(outside.transport, core, stores_)
    , forwards_(turn, options.answers_held_max, options.raft.group,
                wire::first_id_of(options.raft.group, options.self.boot), outside.transport, machine.queues()) {
  turn.queues.set(waits_for::leader, forwards_);
  turn.queues.set(waits_for::proposal, *this);
}

void write_path::add(write_request r) {
  const bool passes = r.question && !r.answers;
  const std::size_t before = passes ? questions_.size() : waiting_.size();
  if (before >= limits_.waiting_max && !(passes ? may_send() : may_take()))
    turn_.sinks.failed(r.to, request_errc::overloaded);
  else if (passes)
    questions_.push_back(std::move(r));
  else
    waiting_.add(std::move(r));
}

node_id write_path::reachable_leader() const {
  const node_id leader = soft_.leader;
  return leader && transport_.connected(leader) ? leader : node_id();
}

/// Commands that are on their way to a majority and into the state, or to the leader.
command_bytes write_path::ahead() const {
  return soft_.leads() ? proposed_bytes_ + batch_bytes_ : forwards_.bytes();
}

bool write_path::may_take() const {
  return !refused_ && !held_ && ahead().all < limits_.ahead_bytes_max && may_send();
}

bool write_path::may_send() const {
  if (soft_.leads()) return true;
  const node_id leader = reachable_leader();
  return leader && transport_.writable(leader);
}

std::uint64_t write_path::uncommitted_entries() const {
  return core_.last_index().value() - core_.commit().value();
}

/// Until when a leader's requests wait for further ones.
coro::time_point write_path::gathers_until() const {
  return soft_.leads() ? merger_.until(waiting_.size()) : coro::time_point();
}

/// Whether there were any.
bool write_path::forget_applied() {
  const std::size_t before = proposed_.size();
  while (!proposed_.empty() && proposed_.front().last <= stores_.released()) {
    for (const auto& [id, bytes] : proposed_.front().by_keyspace) by_keyspace_.remove(id, bytes);
    proposed_bytes_ -= proposed_.front().bytes;
    merger_.took(turn_.loop.now() - proposed_.front().at);
    proposed_.pop_front();
  }
  return growth_.forget_applied() || proposed_.size() != before;
}

void write_path::begin_turn() {
  queued_before_ = stores_.queued_bytes();
  stored_before_ = stores_.stored_bytes();
  forget_applied();
  const coro::time_point now = turn_.loop.now();
  if (soft_.leads()) merger_.look(now, waiting_.size(), uncommitted_entries());
  const bool expects_batch = soft_.leads() && now < rhythm_.next_by();
  core_.hold_notices(expects_batch);
  notices_due_ = expects_batch ? rhythm_.next_by() : coro::time_point::max();
  gathering_ = now < gathers_until();
  if (!gathering_) waiting_.unblock();
}

/// The keyspace's part of ahead(), and its queue. `state` is null if it was deleted.
std::size_t write_path::ahead_of(kv::keyspace_id id, const applier* state) const {
  if (!stores_.is_shared()) return ahead().all;
  if (!soft_.leads()) return forwards_.bytes_of(id);
  return by_keyspace_.of(id) + (state != nullptr ? state->queued_bytes() : 0);
}

bool write_path::exceeds_uncommitted(const write_request& r) const {
  const std::size_t uncommitted = core_.uncommitted_bytes() + batch_bytes_.all;
  return soft_.leads() && uncommitted != 0 &&
         uncommitted + r.command.encoded_bytes() > core_.settings().uncommitted_bytes_max;
}

/// Whether the keyspace has applied the entries of all earlier leaders.
bool write_path::has_earlier_terms(const applier& state) const {
  return commands_log_.leads_and_is_current() && state.applied() >= stores_.term_start();
}

/// Only their effect shows whether the commands ahead fill the store, because they may replace or delete keys.
bool write_path::store_has_room(const write_request& r, const applier& state) const {
  // The entries of earlier leaders may have values of any size.
  if (r.puts.keep_values && !has_earlier_terms(state)) return false;
  const std::uint64_t own = growth_.of(r.keyspace);
  return own < growth_factor * limits_.ahead_bytes_max && !must_wait_for_quota(state.store(), own) &&
         !stores_.memory().must_wait(growth_.all());
}

bool write_path::log_has_room(const write_request& r) const {
  const applier* const state = stores_.find(r.keyspace);
  if (stores_.is_shared() && ahead_of(r.keyspace, state) >= limits_.keyspace_ahead_bytes_max) return false;
  // A snapshot must finish before the log takes its disk space, and before its old versions exhaust the memory.
  if (soft_.leads() && r.grows && (wal_.delays_puts() || stores_.memory().delays_puts())) return false;
  if (soft_.leads() && r.grows && state != nullptr && !store_has_room(r, *state)) return false;
  return !r.bulk || ahead().bulk < limits_.bulk_ahead_bytes_max;
}

write_request* write_path::next() {
  while (!gathering_ && may_take()) {
    write_request* const r = waiting_.next();
    if (r == nullptr) return nullptr;
    if (!log_has_room(*r)) {
      waiting_.block();
      continue;
    }
    if (exceeds_uncommitted(*r)) return nullptr; // it keeps its turn, or smaller writes could pass it for ever
    if (!has_left(r->to)) return r;
    turn_.sinks.write_failed(remove(*r).to, request_errc::timeout); // nobody hears it
  }
  return nullptr;
}

write_request write_path::remove(write_request& r, std::size_t further_cost) {
  write_request taken = std::move(r);
  waiting_.spent(payload_bytes(taken) + write_cost + cost_of_room(taken.to) + further_cost, true);
  return taken;
}

/// An applied command must be answered, so that its reply has room from the beginning.
bool write_path::reserve_reply(write_request& r) const {
  if (r.to.sink == nullptr || !r.answers) return true;
  const applier* const state = stores_.find(r.keyspace);
  const auto room =
      room_for_reply(r.to, state != nullptr ? &state->store() : nullptr, std::as_const(r.command).payload());
  if (!room) return false;
  r.to.reserved = *room;
  r.to.sink->reserve(r.to);
  return true;
}

/// The stores may exceed their capacity by one request, but a transaction may copy far more. False: it has failed.
bool write_path::copies_fit(write_request& r) {
  if (!r.puts.keep_values || !soft_.leads()) return true;
  const std::uint64_t bytes = growth_.copies_now(r);
  if (bytes <= std::max<std::uint64_t>(kv::widest_limits.bytes, stores_.memory().free_bytes_without_history()))
    return true;
  turn_.sinks.failed(
      remove(r).to, request_errc::no_space,
      std::format("the transaction would copy {} MiB of values, for which the memory limit has no room; split it",
                  bytes >> 20));
  return false;
}

void write_path::send_on(write_request& first) {
  if (!soft_.leads()) return forwards_.forward(soft_.leader, remove(first));
  const std::uint64_t copied_bytes = first.grows ? growth_.add(first) : 0;
  write_request r = remove(first, std::min<std::uint64_t>(copied_bytes, limits_.ahead_bytes_max));
  batch_bytes_ += command_bytes::of(r.command.encoded_bytes(), r.bulk);
  if (stores_.is_shared()) {
    by_keyspace_.add(r.keyspace, r.command.encoded_bytes());
    batch_by_keyspace_.emplace_back(r.keyspace, r.command.encoded_bytes());
  }
  batch_.push_back(std::move(r));
}

/// Refuses the writes of the batch that the disk, the memory, the quota or a copy's limit has no room for.
void write_path::refuse_growth() {
  const std::string full = wal_.accepting_puts() ? stores_.memory().objection() : wal_.space().message;
  const std::uint64_t free_bytes = stores_.memory().free_bytes();
  const bool lacks_memory = stores_.memory().is_full();
  std::uint64_t pending_bytes = proposed_bytes_.all;
  std::erase_if(batch_, [&](const write_request& r) {
    const applier* const state = stores_.find(r.keyspace);
    if (state == nullptr) return false;
    if (!r.grows && !(lacks_memory && adds_dispensable_account(state->store(), r))) return false;
    site_admission::refusal no{request_errc::no_space};
    if (!full.empty())
      no.text = full;
    else if (const auto excess = quota_objection(state->store(), payload_bytes(r)))
      no.text = excess->message(r.keyspace);
    else if (const auto of_copy = copy_objection(state->store(), r, free_bytes, pending_bytes))
      no.text = of_copy->message();
    else
      no = sites_.admit(state->store(), r, {free_bytes, pending_bytes, has_earlier_terms(*state)});
    if (no.code == request_errc::none)
      pending_bytes += payload_bytes(r);
    else
      turn_.sinks.failed(r.to, no.code, no.text);
    return no.code != request_errc::none;
  });
}

/// Whether a member may not know kv::level_max.
bool write_path::has_older_member() const {
  return std::ranges::any_of(core_.progress(), [this](const raft::peer_progress& p) {
    return p.id != core_.self() && version_of(peers_, p.id) < wire::peer_version_max;
  });
}

/// Proposes the level at most once a term. A state that lags behind the log costs one needless entry.
void write_path::raise_level(std::uint16_t level) {
  term& done_in = raised_in_.at(level);
  if (done_in == soft_.term || has_older_member()) return;
  if (kv::has_level(state_.store(), level) || commands_log_.propose(kv::command(kv::raise_level{level})))
    done_in = soft_.term;
}

/// False: the write waits until the leader has applied its level, or has failed.
bool write_path::has_its_level(write_request& r) {
  if (r.level == 0 || !soft_.leads() || kv::has_level(state_.store(), r.level)) return true;
  if (has_older_member()) {
    turn_.sinks.failed(remove(r).to, request_errc::refused,
                       "not every member is known to support this request: upgrade and start all members first");
    return false;
  }
  raise_level(std::max(r.level, usual_level));
  waiting_.block();
  return false;
}

void write_path::pass_questions() {
  while (!questions_.empty() && may_send()) {
    write_request r = std::move(questions_.front());
    questions_.pop_front();
    if (has_left(r.to))
      turn_.sinks.write_failed(r.to, request_errc::timeout); // nobody hears it
    else if (soft_.leads())
      machine_.answer_question(std::move(r));
    else
      forwards_.forward(soft_.leader, std::move(r));
  }
}

void write_path::propose() {
  if (soft_.leads()) raise_level(usual_level);
  pass_questions();
  begin_turn();
  while (write_request* const r = next()) {
    if (r->question && soft_.leads())
      machine_.answer_question(remove(*r));
    else if (!has_its_level(*r) || !copies_fit(*r))
      continue;
    else if (!(soft_.leads() && awaits_leaders_settings(*r, machine_)) && reserve_reply(*r))
      send_on(*r);
    else
      waiting_.block();
  }
  if (batch_.empty()) return;
  append_batch();
  for (const auto& [id, bytes] : batch_by_keyspace_) by_keyspace_.remove(id, bytes); // if nothing was appended
  batch_by_keyspace_.clear();
  growth_.end_batch();
  sites_.end_batch(core_.last_index());
}

void write_path::report_revocations() const {
  for (const write_request& r : batch_) {
    if (r.grows || r.level < kv::lease_level) continue;
    const auto command = kv::decode_command(r.command.payload());
    if (const auto* revocation = command ? std::get_if<kv::revoke_lease>(&command->what) : nullptr)
      machine_.revocation_proposed(r.keyspace, revocation->id, core_.last_index() + batch_.size());
  }
}

void write_path::append_batch() {
  batch_bytes_ = {};
  refuse_growth();
  if (!wal_.has_room()) {
    for (const write_request& r : batch_) turn_.sinks.failed(r.to, request_errc::overloaded);
    batch_.clear();
  }
  if (batch_.empty()) return;

  report_revocations();
  commands_.clear();
  command_bytes bytes;
  for (write_request& r : batch_) {
    bytes += command_bytes::of(r.command.encoded_bytes(), r.bulk);
    commands_.push_back(std::move(r.command));
  }
  const auto placed = stamps_.propose(commands_);
  if (placed) {
    merger_.proposed(batch_.size(), uncommitted_entries());
    rhythm_.proposed(turn_.loop.now());
    turn_.stages.proposed(placed->first, batch_);
    log_index index = placed->first;
    for (const write_request& r : batch_) {
      pending_.push(index, placed->term, r.to, r.deadline);
      index = index.next();
    }
    proposed_.push_back({core_.last_index(), bytes, turn_.loop.now(), std::exchange(batch_by_keyspace_, {})});
    proposed_bytes_ += bytes;
    growth_.proposed(core_.last_index());
  } else {
    for (std::size_t i = batch_.size(); i-- != 0;) { // each before the later requests of its client
      write_request& r = batch_[i];
      r.command = std::move(commands_[i]);
      if (placed.error() == raft::propose_error::too_much) {
        turn_.sinks.failed(r.to, request_errc::overloaded);
      } else { // it led when the turn began, or it is handing over
        wait_again(std::move(r));
        refused_ = true; // until retry()
      }
    }
  }
  batch_.clear();
}

/// Gives its room for a reply back until its turn comes again.
void write_path::wait_again(write_request r) {
  if (r.to.reserved != 0) r.to.sink->unreserve(r.to);
  r.to.reserved = 0;
  waiting_.add_again(std::move(r));
}

coro::time_point write_path::due() {
  if (!questions_.empty() && may_send()) return {};
  const bool less_ahead =
      forget_applied() || stores_.queued_bytes() < queued_before_ || stores_.stored_bytes() < stored_before_;
  const coro::time_point until = gathers_until();
  if (!waiting_.empty() && turn_.loop.now() < until) return std::min(until, notices_due_);
  const bool may_unblock = (less_ahead || gathering_) && waiting_.has_blocked(); // a turn that gathers unblocks none
  if (!may_take()) return notices_due_;
  const write_request* const first = waiting_.next();
  const bool more = first != nullptr ? !exceeds_uncommitted(*first) : may_unblock;
  return more ? coro::time_point() : notices_due_;
}

void write_path::retry() {
  refused_ = false;
  machine_.retry_reads();
  if (size() != 0) turn_.wake.set();
}

void write_path::take(node_id from, wire::forward_request m) {
  const reply_to to = replies_.answer_to(from, m.id);
  const bool is_ours = m.group == core_.group();
  auto r = is_ours ? forwarded_write(std::move(m), to, turn_.loop.now()) : std::nullopt;
  if (!r) return turn_.sinks.failed(to, request_errc::invalid);
  // Writes that were on their way during a hand-over go on to the next leader. Later, the member may ask another one.
  if (!soft_.leads() && !passes_on()) return turn_.sinks.failed(to, request_errc::not_leader);
  machine_.admit(std::move(*r));
}

void write_path::take(node_id from, wire::forward_reply m) {
  core_.learn_commit(m.applied, m.applied_term);
  replies_.leader_applied(m.applied, m.applied_term);
  if (m.error == request_errc::invalid && m.text.empty()) { // this node found it valid before it forwarded it
    m.error = request_errc::refused;
    m.text = std::format("{} runs a version that does not know this request: upgrade it first", peers_[from].name);
  }
  forwards_.answered(from, std::move(m));
}

void write_path::stop_leading(coro::duration passes_on_for) {
  passes_on_until_ = turn_.loop.now() + passes_on_for;
  proposed_.clear(); // whether they will be applied or not
  proposed_bytes_ = {};
  by_keyspace_ = {};
  growth_.clear();
  sites_.clear();
}

void write_path::expire(coro::time_point now) {
  const bool led = soft_.leads() || reachable_leader();
  const request_errc why = led ? request_errc::timeout : request_errc::no_quorum;
  const auto fails = [&](const write_request& r) {
    if (!has_left(r.to) && (led ? r.deadline : std::min(r.leader_by, r.deadline)) > now) return false;
    turn_.sinks.write_failed(r.to, why);
    return true;
  };
  waiting_.erase_if(fails);
  std::erase_if(questions_, fails);
}

void write_path::refuse(request_errc why, std::string_view detail) {
  waiting_.erase_if([&](const write_request& r) {
    turn_.sinks.write_failed(r.to, why, detail);
    return true;
  });
  for (const write_request& r : std::exchange(questions_, {})) turn_.sinks.write_failed(r.to, why, detail);
}

} // namespace quorumd::node
