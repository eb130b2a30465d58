#pragma once

#include "consensus/hotstuff/messages.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {

struct outgoing {
  std::vector<node_id> to;
  message what;
  bool is_bulk = false; ///< other messages should overtake it
};

struct journal_write {
  std::uint64_t number = 0; ///< for core::persisted()
  std::vector<block_ref> blocks;
  saved_state state; ///< replaces the earlier one
};

struct fetch_request {
  node_id from;
  block_height after;
};

/// A member has sent what no correct member sends.
struct refusal {
  node_id from;
  const char* why = "";
};

/// The core's output.
struct ready {
  std::vector<outgoing> messages; ///< they may leave at once
  /// Append them to the log. They must be durable no later than the next journal_write.
  std::vector<committed_block> committed;
  std::optional<journal_write> write;
  std::vector<fetch_request> fetches; ///< answer each with core::answer_with()
  std::vector<refusal> refused;       ///< close these streams
  std::vector<evidence> accused;      ///< new evidence
};

/// Collects the core's output, and holds each signed message back until the signer's state is durable.
class outbox {
 public:
  [[nodiscard]] ready& next() { return next_; }
  void send(std::vector<node_id> to, message m) {
    if (!to.empty()) next_.messages.push_back({std::move(to), std::move(m)});
  }
  void send_bulk(std::vector<node_id> to, message m) {
    if (!to.empty()) next_.messages.push_back({std::move(to), std::move(m), true});
  }
  /// The state has changed. The next output writes it, with these blocks.
  void save(std::span<const block_ref> blocks = {}) {
    if (!next_.write) next_.write.emplace().number = ++written_;
    next_.write->blocks.insert(next_.write->blocks.end(), blocks.begin(), blocks.end());
  }
  /// The message waits for every write so far.
  void hold(std::vector<node_id> to, message m) { held_.push_back({written_, {std::move(to), std::move(m)}}); }
  void persisted(std::uint64_t number) {
    QUORUMD_INVARIANT(number <= written_, "only a write that has begun becomes durable");
    durable_ = std::max(durable_, number);
  }

  /// A held message that may leave now.
  [[nodiscard]] std::optional<outgoing> release() {
    if (held_.empty() || held_.front().first > durable_) return std::nullopt;
    outgoing o = std::move(held_.front().second);
    held_.pop_front();
    return o;
  }
  [[nodiscard]] bool has_refused() const { return !next_.refused.empty(); }
  [[nodiscard]] bool is_writing() const { return durable_ < written_; }

 private:
  ready next_;
  std::deque<std::pair<std::uint64_t, outgoing>> held_;
  std::uint64_t written_ = 0;
  std::uint64_t durable_ = 0;
};

} // namespace quorumd::hotstuff
