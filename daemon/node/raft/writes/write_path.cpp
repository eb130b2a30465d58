#include "daemon/node/raft/writes/write_path.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/common/requests/reply_estimate.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::size_t write_cost = 256; // a command costs that much in addition to its bytes

std::size_t payload_bytes(const write_request& r) {
  return r.command.payload().size();
}

} // namespace

void write_path::add(write_request r) {
  if (waiting_.size() >= limits_.waiting_max && !may_take())
    seams_.sinks.failed(r.to, request_errc::overloaded);
  else
    waiting_.add(std::move(r));
}

node_id reachable_leader(const raft::soft_state& s, const wire::peer_sender& transport) {
  return s.leader && transport.connected(s.leader) ? s.leader : node_id();
}

/// Commands that are on their way to a majority and into the state, or to the leader.
write_path::command_bytes write_path::ahead() const {
  if (!leads()) return {.all = seams_.forwards.bytes(), .bulk = seams_.forwards.bulk_bytes()};
  return {.all = proposed_bytes_.all + batch_bytes_.all, .bulk = proposed_bytes_.bulk + batch_bytes_.bulk};
}

bool write_path::may_take() const {
  if (refused_ || ahead().all >= limits_.ahead_bytes_max) return false;
  if (leads()) return true;
  const node_id leader = reachable_leader(seams_.soft, seams_.transport);
  return leader && seams_.transport.writable(leader);
}

std::uint64_t write_path::uncommitted_entries() const {
  return seams_.core.last_index().value() - seams_.core.commit().value();
}

/// Until when a leader's requests wait for further ones.
coro::time_point write_path::gathers_until() const {
  return leads() ? merger_.until(waiting_.size()) : coro::time_point();
}

/// Whether there were any.
bool write_path::forget_applied() {
  const std::size_t before = proposed_.size();
  while (!proposed_.empty() && proposed_.front().last <= seams_.state.released()) {
    for (const auto& [id, bytes] : proposed_.front().by_keyspace) by_keyspace_.remove(id, bytes);
    proposed_bytes_.all -= proposed_.front().bytes.all;
    proposed_bytes_.bulk -= proposed_.front().bytes.bulk;
    merger_.took(seams_.loop.now() - proposed_.front().at);
    proposed_.pop_front();
  }
  return proposed_.size() != before;
}

void write_path::begin_turn() {
  queued_before_ = seams_.state.queued_bytes();
  forget_applied();
  const coro::time_point now = seams_.loop.now();
  if (leads()) merger_.look(now, waiting_.size(), uncommitted_entries());
  const bool expects_batch = leads() && now < rhythm_.next_by();
  seams_.core.hold_notices(expects_batch);
  notices_due_ = expects_batch ? rhythm_.next_by() : coro::time_point::max();
  gathering_ = now < gathers_until();
  if (!gathering_) waiting_.unblock();
}

/// The keyspace's part of ahead(), and its queue. `state` is null if it was deleted.
std::size_t write_path::ahead_of(kv::keyspace_id id, const applier* state) const {
  if (!seams_.state.is_shared()) return ahead().all;
  if (!leads()) return seams_.forwards.bytes_of(id);
  return by_keyspace_.of(id) + (state != nullptr ? state->queued_bytes() : 0);
}

bool write_path::exceeds_uncommitted(const write_request& r) const {
  const std::size_t uncommitted = seams_.core.uncommitted_bytes() + batch_bytes_.all;
  return leads() && uncommitted != 0 && uncommitted + r.command.encoded_bytes() > uncommitted_bytes_max_;
}

bool write_path::log_has_room(const write_request& r) const {
  const applier* const state = seams_.state.find(r.keyspace);
  const std::size_t own = ahead_of(r.keyspace, state);
  if (seams_.state.is_shared() && own >= limits_.keyspace_ahead_bytes_max) return false;
  // Only their effect shows whether the commands ahead fill the store, because they may replace or delete keys.
  if (leads() && r.grows && state != nullptr && may_fill_up(state->store(), own)) return false;
  if (leads() && r.grows && seams_.state.memory().may_fill_up(ahead().all)) return false;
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
    if (r->to.sink == nullptr || !r->to.sink->gone(r->to)) return r;
    const write_request gone = remove();
    seams_.failures.fail(gone.to, request_errc::timeout); // nobody hears it
  }
  return nullptr;
}

write_request write_path::remove() {
  write_request r = std::move(*waiting_.next());
  waiting_.spent(payload_bytes(r) + write_cost + cost_of_room(r.to), true);
  return r;
}

/// An applied command must be answered, so that its reply has room from the beginning.
bool write_path::reserve_reply(write_request& r) const {
  if (r.to.sink == nullptr || !r.answers) return true;
  const applier* const state = seams_.state.find(r.keyspace);
  const auto room =
      room_for_reply(r.to, state != nullptr ? &state->store() : nullptr, std::as_const(r.command).payload());
  if (!room) return false;
  r.to.reserved = *room;
  r.to.sink->reserve(r.to);
  return true;
}

void write_path::take() {
  if (!reserve_reply(*waiting_.next())) {
    hold();
    return;
  }
  write_request r = remove();
  if (!leads()) {
    seams_.forwards.forward(seams_.soft.leader, std::move(r));
    return;
  }
  batch_bytes_.add(r.command.encoded_bytes(), r.bulk);
  if (seams_.state.is_shared()) {
    by_keyspace_.add(r.keyspace, r.command.encoded_bytes());
    batch_by_keyspace_.emplace_back(r.keyspace, r.command.encoded_bytes());
  }
  batch_.push_back(std::move(r));
}

/// Refuses the writes of the batch that the disk, the memory or the quota has no room for.
void write_path::refuse_growth() {
  const std::string full = seams_.wal.accepting_puts() ? seams_.state.memory().objection() : seams_.wal.space().message;
  std::erase_if(batch_, [&](const write_request& r) {
    const applier* const state = seams_.state.find(r.keyspace);
    if (!r.grows || state == nullptr) return false;
    const std::string why = full.empty() ? quota_objection(state->store(), payload_bytes(r), r.keyspace) : full;
    if (why.empty()) return false;
    seams_.sinks.failed(r.to, request_errc::no_space, why);
    return true;
  });
}

void write_path::propose() {
  if (batch_.empty()) return;
  append_batch();
  for (const auto& [id, bytes] : batch_by_keyspace_) by_keyspace_.remove(id, bytes); // if nothing was appended
  batch_by_keyspace_.clear();
}

void write_path::append_batch() {
  batch_bytes_ = {};
  refuse_growth();
  if (!seams_.wal.has_room()) {
    for (const write_request& r : batch_) seams_.sinks.failed(r.to, request_errc::overloaded);
    batch_.clear();
  }
  if (batch_.empty()) return;

  commands_.clear();
  command_bytes bytes;
  for (write_request& r : batch_) {
    bytes.add(r.command.encoded_bytes(), r.bulk);
    commands_.push_back(std::move(r.command));
  }
  const auto placed = seams_.core.propose(commands_);
  if (placed) {
    merger_.proposed(batch_.size(), uncommitted_entries());
    rhythm_.proposed(seams_.loop.now());
    seams_.stages.proposed(placed->first, batch_);
    log_index index = placed->first;
    for (const write_request& r : batch_) {
      seams_.pending.push(index, placed->term, r.to, r.deadline);
      index = index.next();
    }
    proposed_.push_back({seams_.core.last_index(), bytes, seams_.loop.now(), std::exchange(batch_by_keyspace_, {})});
    proposed_bytes_.all += bytes.all;
    proposed_bytes_.bulk += bytes.bulk;
  } else {
    for (std::size_t i = batch_.size(); i-- != 0;) { // each before the later requests of its client
      write_request& r = batch_[i];
      r.command = std::move(commands_[i]);
      if (placed.error() == raft::propose_error::too_much) {
        seams_.sinks.failed(r.to, request_errc::overloaded);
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
  const bool less_ahead = forget_applied() || seams_.state.queued_bytes() < queued_before_;
  const coro::time_point until = gathers_until();
  if (!waiting_.empty() && seams_.loop.now() < until) return std::min(until, notices_due_);
  const bool may_unblock = (less_ahead || gathering_) && waiting_.has_blocked(); // a turn that gathers unblocks none
  if (!may_take()) return notices_due_;
  const write_request* const first = waiting_.next();
  const bool more = first != nullptr ? !exceeds_uncommitted(*first) : may_unblock;
  return more ? coro::time_point() : notices_due_;
}

void write_path::stop_leading() {
  proposed_.clear(); // whether they will be applied or not
  proposed_bytes_ = {};
  by_keyspace_ = {};
}

void write_path::expire(coro::time_point now) {
  const bool led = leads() || reachable_leader(seams_.soft, seams_.transport);
  const request_errc why = led ? request_errc::timeout : request_errc::no_quorum;
  waiting_.erase_if([&](const write_request& r) {
    const bool gone = r.to.sink != nullptr && r.to.sink->gone(r.to);
    if (!gone && (led ? r.deadline : std::min(r.leader_by, r.deadline)) > now) return false;
    seams_.failures.fail(r.to, why);
    return true;
  });
}

void write_path::refuse(request_errc why, std::string_view detail) {
  waiting_.erase_if([&](const write_request& r) {
    seams_.failures.fail(r.to, why, detail);
    return true;
  });
}

} // namespace quorumd::node
