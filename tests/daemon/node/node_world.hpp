#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/common/measuring/stage_recorder.hpp"
#include "daemon/node/common/members/membership.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/common/requests/pending_table.hpp"
#include "daemon/node/common/requests/sink_set.hpp"
#include "daemon/node/keyspace/accounts/account_service.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "tests/coro/manual.hpp"
#include "wire/peer_sender.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

/// The surroundings of one part of a node, for its tests.
namespace quorumd::node::test {

inline const group_id g1(1);
inline const node_id n1(1);
inline const node_id n2(2);
inline const node_id n3(3);

/// Keeps what is sent to the other members.
struct fake_transport final : wire::peer_sender {
  std::vector<wire::peer_outgoing> sent;
  std::set<node_id> up;
  std::set<node_id> full;
  std::pair<node_id, coro::duration> patience; ///< the leader, and the patience with it

  void send(node_id to, wire::peer_message m) override { sent.push_back({to, std::move(m)}); }
  void send(group_id group, std::vector<raft::outgoing>& messages) override {
    for (raft::outgoing& m : messages) sent.push_back({m.to, wire::raft_message{group, std::move(m.message)}});
    messages.clear();
  }
  void send(std::vector<wire::peer_outgoing>& messages) override {
    for (wire::peer_outgoing& m : messages) sent.push_back(std::move(m));
    messages.clear();
  }
  void set_patience(node_id with, coro::duration time) override { patience = {with, time}; }
  [[nodiscard]] bool connected(node_id id) const override { return up.contains(id); }
  [[nodiscard]] bool writable(node_id id) const override { return connected(id) && !full.contains(id); }
  [[nodiscard]] std::size_t room(node_id id) const override { return writable(id) ? 1024 * 1024 : 0; }

  /// The messages of that kind since the last call, in order; others are dropped.
  template <class M>
  std::vector<M> take() {
    std::vector<M> found;
    for (wire::peer_outgoing& o : std::exchange(sent, {}))
      if (auto* m = std::get_if<M>(&o.message)) found.push_back(std::move(*m));
    return found;
  }
};

/// A client that keeps its answers: `wrote 7`, `ranged 7`, or `failed 7 CODE: DETAIL`, with the ids of its requests.
struct client_sink final : reply_sink {
  std::vector<std::string> answers;
  bool room = true;
  bool left = false;
  std::size_t reserved = 0;

  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override {
    reserved -= to.reserved;
    answers.push_back((r ? "wrote " : "refused ") + std::to_string(to.id));
  }
  void ranged(const reply_to& to, const kv::result<kv::range_reply>&) override {
    answers.push_back("ranged " + std::to_string(to.id));
  }
  void failed(const reply_to& to, request_errc why, std::string_view detail) override {
    reserved -= to.reserved;
    answers.push_back("failed " + std::to_string(to.id) + ' ' + std::to_string(static_cast<int>(why)) +
                      (detail.empty() ? "" : ": " + std::string(detail)));
  }
  void flush() override {}
  [[nodiscard]] bool has_room(const reply_to&) const override { return room; }
  [[nodiscard]] bool gone(const reply_to&) const override { return left; }
  void reserve(const reply_to& to) override { reserved += to.reserved; }
  void unreserve(const reply_to& to) override { reserved -= to.reserved; }

  /// The answers since the last call.
  std::vector<std::string> heard() { return std::exchange(answers, {}); }
};

/// The answer that client_sink notes for a failed request.
inline std::string failure(std::uint64_t id, request_errc why, const std::string& detail = {}) {
  return "failed " + std::to_string(id) + ' ' + std::to_string(static_cast<int>(why)) +
         (detail.empty() ? "" : ": " + detail);
}

using answers = std::vector<std::string>;

/// An ordering of commands without a leader.
struct idle_log : group_log {
  bool propose_for(kv::keyspace_id, std::span<const kv::command>) override { return false; }
  void submit(write_request) override {}
  void confirm_reads(std::uint64_t) override {}
  void save_commit() override {}
  void applied() override {}
  [[nodiscard]] bool has_leader() const override { return false; }
  [[nodiscard]] term serving_term() const override { return {}; }
  [[nodiscard]] bool leads_and_is_current() const override { return false; }
};

/// Fails the test if a part of a keyspace asks for anything.
struct closed_entry : request_entry {
  void admit(write_request) override { FAIL_CHECK("an unexpected write"); }
  void admit(read_request) override { FAIL_CHECK("an unexpected read"); }
  void later(std::function<void()>) override { FAIL_CHECK("unexpected work for the next turn"); }
};

struct fake_registry final : peer_registry {
  std::vector<std::string> refused;

  void admit(const membership&, const std::vector<wire::member>&) override {}
  void admit(log_index, const std::vector<wire::member>&) override {}
  void refuse(node_id, const std::string& why) override { refused.push_back(why); }
  [[nodiscard]] std::vector<wire::member> reachable() const override { return {}; }
};

struct fatal_notes final : coro::fatal_hook {
  std::vector<coro::fatal_cause> causes;
  std::vector<std::string> reasons;

  void fatal(coro::fatal_cause cause, const std::string& reason) override {
    causes.push_back(cause);
    reasons.push_back(reason);
  }
};

inline applier::state state_with_record_of(node_id member) {
  applier::state s{.store = std::make_unique<kv::store>(kv::options{}), .members = {}};
  s.members.record(membership::encode(member, incarnation(1)));
  return s;
}

/// A loop on virtual time, and a state machine that applies commands as if a majority had committed them.
struct state_world : coro::test::manual, observer {
  explicit state_world(const roster& members = {})
      : state({.store = std::make_unique<kv::store>(kv::options{}), .members = membership(members)}, false, pending,
              sinks, *this, {}) {}

  coro::event wake{loop};
  stage_recorder stages{loop};
  std::uint64_t failures_counted = 0;
  sink_set sinks{&failures_counted};
  pending_table pending{sinks};
  chunk_arena arena;
  applier state;
  apply_queues queues{state, pending, sinks};
  idle_log no_leader;
  admission admitted{false};
  /// The state that makes `ready` hold. It is a separate one, so that `state` begins without records.
  applier on_record{state_with_record_of(n1), false, pending, sinks, *this};
  /// Tests that need a member that is not ready make their own.
  readiness ready = [this] {
    readiness r({.self = n1}, on_record);
    r.look();
    return r;
  }();
  closed_entry no_entry;
  coro::task_group turn_tasks{loop};
  fatal_notes ended;
  turn_clock ticks{loop, wake, turn_tasks, std::chrono::milliseconds(10)};
  request_queues waiting;
  leader_presence presence{std::chrono::seconds(1)};
  turn_context turns{loop, wake, turn_tasks, ended, *this, ticks, stages, sinks, waiting, admitted, presence};
  keyspace_context leaderless{turns, state, ready, no_leader, no_entry};
  account_service accounts{{}, nullptr, leaderless};

  void apply(entry_kind kind, std::span<const std::byte> payload, term in = term(1)) {
    std::vector<entry> committed{entry::make(g1, in, state.applied().next(), kind, payload)};
    state.take(committed);
    while (!state.idle()) (void)state.proceed(1000);
  }
  void apply(const kv::command& c, term in = term(1)) {
    const proposal p = kv::encode_command(arena, c);
    apply(entry_kind::command, p.payload(), in);
  }
};

/// A leader's log that keeps what is proposed until commit() applies it.
struct fake_log final : idle_log {
  explicit fake_log(state_world& w)
      : world(w) {}

  [[nodiscard]] bool propose_for(kv::keyspace_id, std::span<const kv::command> commands) override {
    if (takes) proposed.insert(proposed.end(), commands.begin(), commands.end());
    return takes;
  }

  [[nodiscard]] bool leads_and_is_current() const override { return is_current; }

  /// The proposed commands of that kind since the last call; others are dropped.
  template <class C>
  std::vector<C> take() {
    std::vector<C> found;
    for (const kv::command& c : std::exchange(proposed, {}))
      if (const auto* one = std::get_if<C>(&c)) found.push_back(*one);
    return found;
  }
  void commit() {
    for (const kv::command& c : std::exchange(proposed, {})) world.apply(c);
  }

  state_world& world;
  bool takes = true;
  bool is_current = false;
  std::vector<kv::command> proposed;
};

/// A Raft core on a perfect disk, and the state that its entries make.
struct core_world : state_world {
  explicit core_world(const roster& members = alone(), const raft::options& o = {.self = n1})
      : state_world(members)
      , core(o, initial(members.members)) {}

  static roster alone() {
    roster r;
    r.members.voters = {n1};
    return r;
  }
  static raft::initial_state initial(configuration members) {
    raft::initial_state s;
    s.start.members = std::move(members);
    return s;
  }
  /// Carries out everything that the core wants, except for messages: they are kept.
  void settle() {
    while (core.has_ready()) {
      raft::ready r;
      core.take(r);
      for (raft::outgoing& m : r.messages) messages.push_back(std::move(m));
      for (raft::outgoing& m : r.after_persist) messages.push_back(std::move(m));
      if (r.number) core.persisted(r.number);
      state.take(r.committed);
      while (!state.idle()) (void)state.proceed(1000);
      core.applied(state.applied());
      if (r.soft) soft = *r.soft;
    }
  }
  /// The only voter becomes the leader.
  void lead() {
    core.campaign();
    settle();
    REQUIRE(soft.serving);
  }

  raft::core core;
  raft::soft_state soft;
  std::vector<raft::outgoing> messages;
};

} // namespace quorumd::node::test
