#include "daemon/node/raft/writes/write_path.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/common/requests/reply_estimate.hpp"

#include <algorithm>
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
bool awaits_leaders_settings(const write_request& r, const raft_context& c) {
  if (r.keyspace || !c.leads() || !c.machine.has_due_settings()) return false;
  const auto command = kv::decode_command(r.command.payload());
  return command && std::holds_alternative<kv::configure>(command->what);
}

} // namespace

write_path::write_path(const raft_context& c, time_stamps& stamps)
    : context_(c)
    , stores_(c.machine.queues())
    , pending_(c.machine.pending())
    , stamps_(stamps)
    , replies_(c.outside.transport, c.core, stores_)
    , forwards_(c) {
  c.queues.set(waits_for::leader, forwards_);
  c.queues.set(waits_for::proposal, *this);
}

void write_path::add(write_request r) {
  const bool passes = r.question && !r.answers;
  const std::size_t before = passes ? questions_.size() : waiting_.size();
  if (before >= context_.options.waiting_max && !(passes ? may_send() : may_take()))
    context_.sinks.failed(r.to, request_errc::overloaded);
  else if (passes)
    questions_.push_back(std::move(r));
  else
    waiting_.add(std::move(r));
}

node_id write_path::reachable_leader() const {
  const node_id leader = context_.soft.leader;
  return leader && context_.outside.transport.connected(leader) ? leader : node_id();
}

/// Commands that are on their way to a majority and into the state, or to the leader.
command_bytes write_path::ahead() const {
  return context_.leads() ? proposed_bytes_ + batch_bytes_ : forwards_.bytes();
}

bool write_path::may_take() const {
  return !refused_ && !held_ && ahead().all < context_.options.ahead_bytes_max && may_send();
}

bool write_path::may_send() const {
  if (context_.leads()) return true;
  const node_id leader = reachable_leader();
  return leader && context_.outside.transport.writable(leader);
}

std::uint64_t write_path::uncommitted_entries() const {
  return context_.core.last_index().value() - context_.core.commit().value();
}

/// Until when a leader's requests wait for further ones.
coro::time_point write_path::gathers_until() const {
  return context_.leads() ? merger_.until(waiting_.size()) : coro::time_point();
}

/// Whether there were any.
bool write_path::forget_applied() {
  const std::size_t before = proposed_.size();
  while (!proposed_.empty() && proposed_.front().last <= stores_.released()) {
    for (const auto& [id, bytes] : proposed_.front().by_keyspace) by_keyspace_.remove(id, bytes);
    proposed_bytes_ -= proposed_.front().bytes;
    merger_.took(context_.loop.now() - proposed_.front().at);
    proposed_.pop_front();
  }
  return growth_.forget_applied() || proposed_.size() != before;
}

void write_path::begin_turn() {
  queued_before_ = stores_.queued_bytes();
  stored_before_ = stores_.stored_bytes();
  forget_applied();
  const coro::time_point now = context_.loop.now();
  if (context_.leads()) merger_.look(now, waiting_.size(), uncommitted_entries());
  const bool expects_batch = context_.leads() && now < rhythm_.next_by();
  context_.core.hold_notices(expects_batch);
  notices_due_ = expects_batch ? rhythm_.next_by() : coro::time_point::max();
  gathering_ = now < gathers_until();
  if (!gathering_) waiting_.unblock();
}

/// The keyspace's part of ahead(), and its queue. `state` is null if it was deleted.
std::size_t write_path::ahead_of(kv::keyspace_id id, const applier* state) const {
  if (!stores_.is_shared()) return ahead().all;
  if (!context_.leads()) return forwards_.bytes_of(id);
  return by_keyspace_.of(id) + (state != nullptr ? state->queued_bytes() : 0);
}

bool write_path::exceeds_uncommitted(const write_request& r) const {
  const std::size_t uncommitted = context_.core.uncommitted_bytes() + batch_bytes_.all;
  return context_.leads() && uncommitted != 0 &&
         uncommitted + r.command.encoded_bytes() > context_.options.raft.uncommitted_bytes_max;
}

/// Whether the keyspace has applied the entries of all earlier leaders.
bool write_path::has_earlier_terms(const applier& state) const {
  return context_.log.leads_and_is_current() && state.applied() >= stores_.term_start();
}

/// Only their effect shows whether the commands ahead fill the store, because they may replace or delete keys.
bool write_path::store_has_room(const write_request& r, const applier& state) const {
  // The entries of earlier leaders may have values of any size.
  if (r.puts.keep_values && !has_earlier_terms(state)) return false;
  const std::uint64_t own = growth_.of(r.keyspace);
  return own < growth_factor * context_.options.ahead_bytes_max && !must_wait_for_quota(state.store(), own) &&
         !stores_.memory().must_wait(growth_.all());
}

bool write_path::log_has_room(const write_request& r) const {
  const applier* const state = stores_.find(r.keyspace);
  if (stores_.is_shared() && ahead_of(r.keyspace, state) >= context_.options.keyspace_ahead_bytes_max) return false;
  // A snapshot must finish before the log takes its disk space, and before its old versions exhaust the memory.
  if (context_.leads() && r.grows && (context_.outside.wal.delays_puts() || stores_.memory().delays_puts()))
    return false;
  if (context_.leads() && r.grows && state != nullptr && !store_has_room(r, *state)) return false;
  return !r.bulk || ahead().bulk < context_.options.bulk_ahead_bytes_max;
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
    context_.sinks.write_failed(remove(*r).to, request_errc::timeout); // nobody hears it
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
  if (!r.puts.keep_values || !context_.leads()) return true;
  const std::uint64_t bytes = growth_.copies_now(r);
  if (bytes <= std::max<std::uint64_t>(kv::widest_limits.bytes, stores_.memory().free_bytes_without_history()))
    return true;
  context_.sinks.failed(remove(r).to, request_errc::no_space,
                        "the transaction would copy " + std::to_string(bytes >> 20) +
                            " MiB of values, for which the memory limit has no room; split it");
  return false;
}

void write_path::send_on(write_request& first) {
  if (!context_.leads()) return forwards_.forward(context_.soft.leader, remove(first));
  const std::uint64_t copied_bytes = first.grows ? growth_.add(first) : 0;
  write_request r = remove(first, std::min<std::uint64_t>(copied_bytes, context_.options.ahead_bytes_max));
  batch_bytes_ += command_bytes::of(r.command.encoded_bytes(), r.bulk);
  if (stores_.is_shared()) {
    by_keyspace_.add(r.keyspace, r.command.encoded_bytes());
    batch_by_keyspace_.emplace_back(r.keyspace, r.command.encoded_bytes());
  }
  batch_.push_back(std::move(r));
}

/// Refuses the writes of the batch that the disk, the memory, the quota or a copy's limit has no room for.
void write_path::refuse_growth() {
  const std::string full =
      context_.outside.wal.accepting_puts() ? stores_.memory().objection() : context_.outside.wal.space().message;
  const std::uint64_t free_bytes = stores_.memory().free_bytes();
  const bool lacks_memory = stores_.memory().is_full();
  std::uint64_t pending_bytes = proposed_bytes_.all;
  std::erase_if(batch_, [&](const write_request& r) {
    const applier* const state = stores_.find(r.keyspace);
    if (state == nullptr) return false;
    if (!r.grows && !(lacks_memory && adds_dispensable_account(state->store(), r))) return false;
    std::string why = full.empty() ? quota_objection(state->store(), payload_bytes(r), r.keyspace) : full;
    if (why.empty()) why = copy_objection(state->store(), r, free_bytes, pending_bytes);
    site_admission::refusal no;
    if (why.empty())
      no = sites_.admit(state->store(), r, {free_bytes, pending_bytes, has_earlier_terms(*state)});
    else
      no = {request_errc::no_space, std::move(why)};
    if (no.code == request_errc::none)
      pending_bytes += payload_bytes(r);
    else
      context_.sinks.failed(r.to, no.code, no.text);
    return no.code != request_errc::none;
  });
}

/// Whether a member may not know kv::level_max.
bool write_path::has_older_member() const {
  return std::ranges::any_of(context_.core.progress(), [this](const raft::peer_progress& p) {
    return p.id != context_.self() && version_of(context_.peers, p.id) < wire::peer_version_max;
  });
}

/// Proposes the level at most once a term. A state that lags behind the log costs one needless entry.
void write_path::raise_level(std::uint16_t level, term& done_in) {
  if (done_in == context_.soft.term || has_older_member()) return;
  if (kv::has_level(context_.state.store(), level) || context_.log.propose(kv::command(kv::raise_level{level})))
    done_in = context_.soft.term;
}

/// False: the write waits until the leader has applied its level, or has failed.
bool write_path::has_its_level(write_request& r) {
  if (r.level == 0 || !context_.leads() || kv::has_level(context_.state.store(), r.level)) return true;
  if (has_older_member()) {
    context_.sinks.failed(remove(r).to, request_errc::refused,
                          "not every member is known to support this request: upgrade and start all members first");
    return false;
  }
  if (r.level == kv::keyspace_level) raise_level(kv::keyspace_level, keyspaces_raised_in_);
  waiting_.block();
  return false;
}

void write_path::pass_questions() {
  while (!questions_.empty() && may_send()) {
    write_request r = std::move(questions_.front());
    questions_.pop_front();
    if (has_left(r.to))
      context_.sinks.write_failed(r.to, request_errc::timeout); // nobody hears it
    else if (context_.leads())
      context_.machine.answer_question(std::move(r));
    else
      forwards_.forward(context_.soft.leader, std::move(r));
  }
}

void write_path::propose() {
  if (context_.leads()) raise_level(kv::level_max, raised_in_);
  pass_questions();
  begin_turn();
  while (write_request* const r = next()) {
    if (r->question && context_.leads())
      context_.machine.answer_question(remove(*r));
    else if (!has_its_level(*r) || !copies_fit(*r))
      continue;
    else if (!awaits_leaders_settings(*r, context_) && reserve_reply(*r))
      send_on(*r);
    else
      waiting_.block();
  }
  if (batch_.empty()) return;
  append_batch();
  for (const auto& [id, bytes] : batch_by_keyspace_) by_keyspace_.remove(id, bytes); // if nothing was appended
  batch_by_keyspace_.clear();
  growth_.end_batch();
  sites_.end_batch(context_.core.last_index());
}

void write_path::report_revocations() const {
  for (const write_request& r : batch_) {
    if (r.grows || r.level < kv::lease_level) continue;
    const auto command = kv::decode_command(r.command.payload());
    if (const auto* revocation = command ? std::get_if<kv::revoke_lease>(&command->what) : nullptr)
      context_.machine.revocation_proposed(r.keyspace, revocation->id, context_.core.last_index() + batch_.size());
  }
}

void write_path::append_batch() {
  batch_bytes_ = {};
  refuse_growth();
  if (!context_.outside.wal.has_room()) {
    for (const write_request& r : batch_) context_.sinks.failed(r.to, request_errc::overloaded);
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
    rhythm_.proposed(context_.loop.now());
    context_.stages.proposed(placed->first, batch_);
    log_index index = placed->first;
    for (const write_request& r : batch_) {
      pending_.push(index, placed->term, r.to, r.deadline);
      index = index.next();
    }
    proposed_.push_back(
        {context_.core.last_index(), bytes, context_.loop.now(), std::exchange(batch_by_keyspace_, {})});
    proposed_bytes_ += bytes;
    growth_.proposed(context_.core.last_index());
  } else {
    for (std::size_t i = batch_.size(); i-- != 0;) { // each before the later requests of its client
      write_request& r = batch_[i];
      r.command = std::move(commands_[i]);
      if (placed.error() == raft::propose_error::too_much) {
        context_.sinks.failed(r.to, request_errc::overloaded);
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
  if (!waiting_.empty() && context_.loop.now() < until) return std::min(until, notices_due_);
  const bool may_unblock = (less_ahead || gathering_) && waiting_.has_blocked(); // a turn that gathers unblocks none
  if (!may_take()) return notices_due_;
  const write_request* const first = waiting_.next();
  const bool more = first != nullptr ? !exceeds_uncommitted(*first) : may_unblock;
  return more ? coro::time_point() : notices_due_;
}

void write_path::retry() {
  refused_ = false;
  context_.machine.retry_reads();
  if (size() != 0) context_.wake.set();
}

void write_path::take(node_id from, wire::forward_request m) {
  const reply_to to = replies_.answer_to(from, m.id);
  const bool is_ours = m.group == context_.options.raft.group;
  auto r = is_ours ? forwarded_write(std::move(m), to, context_.loop.now()) : std::nullopt;
  if (!r) return context_.sinks.failed(to, request_errc::invalid);
  // Writes that were on their way during a hand-over go on to the next leader. Later, the member may ask another one.
  if (!context_.leads() && !passes_on()) return context_.sinks.failed(to, request_errc::not_leader);
  context_.machine.admit(std::move(*r));
}

void write_path::take(node_id from, wire::forward_reply m) {
  context_.core.learn_commit(m.applied, m.applied_term);
  replies_.leader_applied(m.applied, m.applied_term);
  if (m.error == request_errc::invalid && m.text.empty()) { // this node found it valid before it forwarded it
    m.error = request_errc::refused;
    m.text = context_.peers[from].name + " runs a version that does not know this request: upgrade it first";
  }
  forwards_.answered(from, std::move(m));
}

void write_path::stop_leading(coro::duration passes_on_for) {
  passes_on_until_ = context_.loop.now() + passes_on_for;
  proposed_.clear(); // whether they will be applied or not
  proposed_bytes_ = {};
  by_keyspace_ = {};
  growth_.clear();
  sites_.clear();
}

void write_path::expire(coro::time_point now) {
  const bool led = context_.leads() || reachable_leader();
  const request_errc why = led ? request_errc::timeout : request_errc::no_quorum;
  const auto fails = [&](const write_request& r) {
    if (!has_left(r.to) && (led ? r.deadline : std::min(r.leader_by, r.deadline)) > now) return false;
    context_.sinks.write_failed(r.to, why);
    return true;
  };
  waiting_.erase_if(fails);
  std::erase_if(questions_, fails);
}

void write_path::refuse(request_errc why, std::string_view detail) {
  waiting_.erase_if([&](const write_request& r) {
    context_.sinks.write_failed(r.to, why, detail);
    return true;
  });
  for (const write_request& r : std::exchange(questions_, {})) context_.sinks.write_failed(r.to, why, detail);
}

} // namespace quorumd::node
