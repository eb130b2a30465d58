#include "daemon/node/group/group.hpp"

#include "consensus/types/invariant.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <exception>
#include <utility>

namespace quorumd::node {

namespace {
constexpr std::uint32_t sleep_ticks_max = 15; // well below an election timeout, whatever was missed
constexpr std::uint64_t expiry_ticks = 2;     // wire::remaining_behind() leaves time for it
} // namespace

group::group(const options& o, const dependencies& d, const keyspace_options& keys, origin from,
             const ordering_maker& make)
    : options_(o)
    , recovered_(from.member.recovered)
    , id_(d.id)
    , self_(d.self)
    , peers_(d.peers)
    , loop_(d.loop)
    , wake_(loop_)
    , writes_inbox_(loop_, wake_)
    , reads_inbox_(loop_, wake_)
    , peers_inbox_(loop_, wake_)
    , calls_inbox_(loop_, wake_)
    , room_inbox_(loop_, wake_)
    , tasks_(loop_)
    , fatal_(d.fatal)
    , clock_(loop_, wake_, tasks_, o.tick)
    , stages_(loop_)
    , sinks_(&stages_.metrics().writes_failed)
    , admitted_(from.witness)
    , leader_(o.election_timeout)
    , context_{loop_, wake_, tasks_, fatal_, d.observer, clock_, stages_, sinks_, queues_, admitted_, leader_}
    , keyspaces_(keys, context_, {*this, d.passwords, d.worker, d.id}, std::move(from),
                 [&](state_machine& machine) {
                   ordering_ = make(context_, machine);
                   return keyspace_set::consensus{*ordering_, ordering_->cluster()};
                 })
    , running_(loop_) {}

coro::task<void> group::run() {
  tasks_.spawn(run_turns());
  clock_.start();
  sleep_until(coro::time_point::max());
  ordering_->start();
  // Cancelled, this coroutine still waits until nothing of the group runs on.
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  std::exception_ptr failure;
  while (tasks_.alive() != 0) {
    try {
      co_await tasks_.join();
    } catch (const boost::system::system_error& e) {
      if (e.code() != boost::asio::error::operation_aborted) failure = std::current_exception();
      tasks_.cancel();
    }
  }
  ordering_->stopped();
  if (!failure) co_return;
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& e) {
    // Half a group must not go on: its clients would wait for ever.
    invariant_broken("no task of the group fails", e.what(), __FILE__, __LINE__);
  }
}

// --- a turn ---

coro::task<void> group::run_turns() {
  for (;;) {
    co_await wake_.wait();
    if (!fatal_.failed()) turn();
  }
}

/// Consensus first, then the state machine, until everything is done or the time of the turn is over. The rest
/// continues in the next turn, after other work that waits for the loop.
void group::turn() {
  loop_.assert_here();
  stages_.turn_begins();
  keep_time(take_inboxes());
  ordering_->propose_writes();
  keyspaces_.ask_ordering();
  work_until(now() + options_.turn_budget);
  ordering_->end_output();
  keyspaces_.serve(options_.turn_budget);
  const coro::time_point due = ordering_->writes_due();
  if (due == coro::time_point()) wake_.set();
  sinks_.flush();
  sleep_until(due == coro::time_point() ? coro::time_point::max() : due);
  stages_.turn_ends();
}

/// Returns the ticks that have ended. They are counted after the messages are fetched, because a follower's promise
/// runs from the ticks. If this thread were held up between the count and the fetch, the promise would end early.
std::uint32_t group::take_inboxes() {
  peers_inbox_.fetch();
  loop_.worked(0); // on virtual time, a thread that was held up knows it from here on
  const std::uint32_t ticks = ordering_->begin_turn();
  // Peers first: they decide whether this node may propose.
  peers_inbox_.handle([this](peer_event& e) { ordering_->take(e); });
  take_calls();
  const bool writes = writes_inbox_.take([this](write_request& r) { keyspaces_.admit(std::move(r)); });
  const bool reads = reads_inbox_.take([this](read_request& r) { keyspaces_.admit(std::move(r)); });
  ordering_->end_input(writes || reads);
  if (room_inbox_.take([](std::monostate) {})) keyspaces_.room_returned();
  return ticks;
}

bool group::take_calls() {
  return calls_inbox_.take([this](auto&& f) { f(the_keyspace()); });
}

void group::keep_time(std::uint32_t ticks) {
  const bool expiry_due = clock_.passes(expiry_ticks, ticks);
  const bool maintenance_due = clock_.passes(turn_clock::maintenance_ticks, ticks);
  clock_.add(ticks);
  if (expiry_due) queues_.expire(now());
  if (!maintenance_due) return;
  ordering_->maintain();
  keyspaces_.maintain();
}

void group::work_until(coro::time_point until) {
  while (!fatal_.failed() && (ordering_->proceed() || keyspaces_.apply_some())) {
    if (now() < until) continue;
    wake_.set();
    return;
  }
}

/// Sees to a turn at that time, or at the next tick that does something. The clock counts the others, so that an idle
/// node sleeps.
void group::sleep_until(coro::time_point due) {
  std::uint32_t ticks = std::min(ordering_->idle_ticks(), sleep_ticks_max);
  // An idle member does its periodic work when its leader's heartbeats come, or its own leave. Most requests end
  // before they need any.
  const coro::time_point at = now();
  if (const auto from = queues_.needs_ticks_from(at + options_.tick * sleep_ticks_max); from <= at)
    ticks = std::min({ticks, clock_.until_next(expiry_ticks), clock_.until_next(turn_clock::maintenance_ticks)});
  else
    due = std::min(due, from);
  clock_.sleep(ticks, std::min(due, keyspaces_.due()));
}

// --- the beginning and the end ---

/// Looks once a tick. This runs once, at the start, and an event would cost every turn.
coro::task<bool> group::catch_up(coro::duration at_most) {
  const coro::time_point until = now() + at_most;
  while (keyspaces_.queues().applied() < recovered_ && now() < until) co_await loop_.timers().sleep_for(options_.tick);
  co_return keyspaces_.queues().applied() >= recovered_;
}

/// Looks once a tick, because the hand-over has timeouts of its own.
coro::task<void> group::drain(coro::duration at_most) {
  const coro::time_point until = now() + at_most;
  admitted_.close();
  while (now() < until) {
    const bool finished = queues_.finished();
    const ordering::departure d = ordering_->depart();
    if (!d.passes_on) stop_passing_on();
    if (d.done && finished && !keyspaces_.has_pages_left()) break;
    co_await loop_.timers().sleep_for(options_.tick);
  }
}

/// No successor will take the waiting writes.
void group::stop_passing_on() {
  if (!admitted_.stop_passing_on()) return;
  queues_[waits_for::proposal].refuse(request_errc::shutting_down, {});
  wake_.set();
}

coro::task<void> group::end() {
  running_.cancel();
  fail_all(); // now, because a snapshot's job on a slow disk may take long
  co_await running_.join();
  fail_all();             // requests that came meanwhile
  co_await tasks_.join(); // the last answers may have started a task
}

void group::fail_all() {
  admitted_.close();
  stop_passing_on();
  (void)take_inboxes();
  queues_.end();
  ordering_->end();
  // The steps above leave answers for later. Each may start a client's next step, whose refusal comes later too.
  while (take_calls()) {
  }
  sinks_.flush();
}

// --- measurements ---

queue_depths group::depths() const {
  return {.proposed = queues_[waits_for::commit].size(),
          .forwarded = queues_[waits_for::leader].size(),
          .waiting = queues_[waits_for::proposal].size(),
          .reads = queues_[waits_for::keyspace].finishing(),
          .sessions = keyspaces_.root().store().sessions().size(),
          .reserved_bytes = ordering_->reserved_bytes()};
}

void group::add_to(group_mailboxes& sum) {
  writes_inbox_.add_to(sum.writes);
  reads_inbox_.add_to(sum.reads);
  peers_inbox_.add_to(sum.peers);
  calls_inbox_.add_to(sum.calls);
}

} // namespace quorumd::node
