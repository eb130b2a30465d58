#pragma once

#include "daemon/node/group/group.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node::test {

using namespace std::chrono_literals;

struct lone_cluster final : cluster_view {
  std::map<node_id, std::string> none;

  [[nodiscard]] term current_term() const override { return term(1); }
  [[nodiscard]] bool leads() const override { return true; }
  [[nodiscard]] std::string_view leader_address() const override { return {}; }
  [[nodiscard]] client::status_row own_status() const override { return {}; }
  void collect_status(status_receiver done) override { done({}); }
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const override { return none; }
  [[nodiscard]] bool has_space() const override { return true; }
  [[nodiscard]] client::members_reply members() const override { return {}; }
  [[nodiscard]] client::members_reply applied_members() const override { return {}; }
  void copy_snapshot(const client::snapshot_request&, snapshot_format, kv::keyspace_id, snapshot_receiver) override {}
};

struct empty_queue final : request_queue {
  [[nodiscard]] std::size_t size() const override { return 0; }
  void expire(coro::time_point) override {}
  void end() override {}
};

/// Commits commands in the order of their arrival, unless it is stalled.
class arrival_order final : public ordering {
 public:
  arrival_order(const turn_context& c, state_machine& m, const bool& stalled)
      : context_(c)
      , machine_(m)
      , stalled_(stalled)
      , last_(m.state_to_change().applied()) {
    c.queues.set(waits_for::leader, nothing_);
    c.queues.set(waits_for::proposal, nothing_);
  }

  [[nodiscard]] state_machine& machine() const { return machine_; }

  void submit(write_request r) override {
    last_ = last_.next();
    entries_.push_back(entry::make(g1, term(1), last_, entry_kind::command, std::as_const(r.command).payload()));
    machine_.pending().push(last_, term(1), r.to, r.deadline);
  }
  void confirm_reads(std::uint64_t number) override { machine_.reads_confirmed(number, last_); }
  bool proceed() override {
    if (stalled_ || entries_.empty()) return false;
    machine_.queues().take(entries_);
    return true;
  }
  std::uint32_t begin_turn() override { return context_.clock.count(); }

  bool propose_for(kv::keyspace_id, std::span<const kv::command>) override { return false; }
  void save_commit() override { machine_.state_to_change().commit_saved(last_); }
  void applied() override {}
  [[nodiscard]] bool has_leader() const override { return true; }
  [[nodiscard]] term serving_term() const override { return {}; }
  [[nodiscard]] bool leads_and_is_current() const override { return true; }
  void start() override {}
  void stopped() override {}
  void take(peer_event&) override {}
  void end_input(bool) override {}
  void maintain() override {}
  void propose_writes() override {}
  void end_output() override {}
  coro::time_point writes_due() override { return coro::time_point::max(); }
  [[nodiscard]] std::uint32_t idle_ticks() const override { return 10; }
  departure depart() override { return {.done = true}; }
  void end() override {}
  cluster_view& cluster() override { return cluster_; }
  [[nodiscard]] std::size_t reserved_bytes() const override { return 0; }

 private:
  const turn_context context_;
  state_machine& machine_;
  const bool& stalled_;
  lone_cluster cluster_;
  empty_queue nothing_;
  std::vector<entry> entries_;
  log_index last_;
};

struct group_rig : coro::test::manual, observer, coro::fatal_hook {
  std::unique_ptr<kv::store> first_store;
  bool stalled = false;
  client_sink client;
  chunk_arena arena;
  arrival_order* order = nullptr;
  wire::local_identity self;
  fake_registry streams;
  group the_group{{.tick = 10ms, .election_timeout = 300ms, .turn_budget = 2ms},
                  {.id = g1, .loop = loop, .self = self, .peers = streams, .observer = *this, .fatal = *this},
                  {},
                  {.state = {.store = std::move(first_store), .members = membership(roster())}},
                  [this](const turn_context& c, state_machine& m) {
                    auto made = std::make_unique<arrival_order>(c, m, stalled);
                    order = made.get();
                    return made;
                  }};
  coro::task_group tasks{loop};

  explicit group_rig(std::unique_ptr<kv::store> first = std::make_unique<kv::store>(kv::options{}))
      : first_store(std::move(first)) {
    on_loop([this] { the_group.start(); });
  }
  ~group_rig() override { stop(); }
  void stop() {
    on_loop([this] { tasks.spawn(the_group.end()); });
  }
  void fatal(coro::fatal_cause, const std::string& why) override { FAIL_CHECK(why); }

  void put(std::uint64_t id) {
    std::vector<write_request> batch(1);
    batch[0] = {.to = {.sink = &client, .id = id},
                .deadline = time.now() + 1s,
                .command = kv::encode_command(arena, kv::put{.key = "k", .value = "v"})};
    on_loop([&] { the_group.submit(batch); });
  }
  void get(std::uint64_t id) {
    std::vector<read_request> batch(1);
    batch[0] = {.to = {.sink = &client, .id = id}, .deadline = time.now() + 1s, .range = {.key = "k"}};
    on_loop([&] { the_group.submit(batch); });
  }
};

} // namespace quorumd::node::test
