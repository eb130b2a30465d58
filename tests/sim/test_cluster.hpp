#pragma once

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/group/group.hpp"
#include "tests/sim/cluster.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::sim {

/// A cluster with a leader that a test controls.
class test_cluster : private node::reply_sink {
 public:
  explicit test_cluster(plan p, coro::duration leader_within = std::chrono::seconds(10),
                        const std::function<void(sim::cluster&)>& after_boot = {})
      : plan_(std::move(p))
      , clock_(plan_.seed, false, coro::duration::zero())
      , cluster_(clock_, plan_, counters_) {
    clock_.set_visit_cost(plan_.visit_cost);
    cluster_.boot_all();
    if (after_boot) after_boot(cluster_);
    REQUIRE(until([this] { return bool(cluster_.leader()); }, leader_within));
  }
  ~test_cluster() override { cluster_.shut_down(); }

  /// Waits until the condition is true. Returns false if the time is up.
  bool until(const std::function<bool()>& condition, coro::duration at_most) {
    const coro::time_point limit = clock_.now() + at_most;
    while (!condition()) {
      const bool more = clock_.step(limit);
      cluster_.after_step();
      if (!cluster_.wrong().empty()) {
        if (!complaint_expected_) FAIL(cluster_.wrong());
        return false;
      }
      if (!more && clock_.now() >= limit) return condition();
    }
    return true;
  }
  /// With a deliberate bug, a complaint ends the waiting instead of failing the test.
  void expect_complaint() { complaint_expected_ = true; }
  void go_on(coro::duration length) {
    until([] { return false; }, length);
  }

  /// Adds a command to the next batch.
  void add(const kv::command& c) {
    node::write_request r;
    r.to = {this, 0, 0, ++asked_};
    r.deadline = clock_.now() + std::chrono::minutes(10);
    r.command = kv::encode_command(arena_, c);
    r.grows = node::may_grow(c);
    r.question = std::holds_alternative<kv::lease_question>(c);
    r.level = kv::needed_level(c, {});
    writes_.push_back(std::move(r));
  }
  /// Adds a read to the next batch. The referenced bytes must stay valid.
  void add(const kv::range_request& range) {
    node::read_request r;
    r.to = {this, 0, 0, ++asked_};
    r.deadline = clock_.now() + std::chrono::minutes(10);
    r.range = range;
    reads_.push_back(std::move(r));
  }
  /// Sends the batch to the leader.
  void submit() { submit_to(cluster_.leader()); }
  void submit_to(node_id id) {
    node::node& asked = cluster_.the_node(id);
    asked.the_group().submit(writes_);
    asked.the_group().submit(reads_);
  }
  [[nodiscard]] std::uint64_t answered() const { return answered_; }
  [[nodiscard]] std::uint64_t failures() const { return failures_; }
  /// The failures after which a client cannot tell whether its write was applied.
  [[nodiscard]] std::uint64_t unknown() const { return unknown_; }
  /// The text of the last failure.
  [[nodiscard]] const std::string& last_failure() const { return last_failure_; }
  [[nodiscard]] bool all_answered() const { return answered_ + failures_ == asked_; }

  [[nodiscard]] const raft::core& core(node_id id) { return cluster_.the_node(id).the_raft().core(); }
  [[nodiscard]] node_id follower() const { return node_id(cluster_.leader().value() % plan_.nodes + 1); }
  [[nodiscard]] sim::cluster& cluster() { return cluster_; }
  [[nodiscard]] scheduler& clock() { return clock_; }
  [[nodiscard]] counters& counts() { return counters_; }

 private:
  void wrote(const node::reply_to&, const kv::result<kv::reply>&) override { ++answered_; }
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override { ++answered_; }
  void failed(const node::reply_to&, node::request_errc why, std::string_view detail) override {
    last_failure_ = detail.empty() ? node::describe(why) : detail;
    ++failures_;
    if (why == node::request_errc::unknown) ++unknown_;
  }
  void flush() override {}

  bool complaint_expected_ = false;
  const plan plan_;
  counters counters_;
  scheduler clock_;
  sim::cluster cluster_;
  chunk_arena arena_;
  std::vector<node::write_request> writes_;
  std::vector<node::read_request> reads_;
  std::uint64_t asked_ = 0;
  std::uint64_t answered_ = 0;
  std::uint64_t failures_ = 0;
  std::uint64_t unknown_ = 0;
  std::string last_failure_;
};

} // namespace quorumd::sim
