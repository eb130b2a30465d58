#pragma once

#include "daemon/node/hotstuff/common_snapshot.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::test {

/// The replicated state of a HotStuff member: a real applier behind a block_runner.
class chartered_store final : private node::block_runner::listener, private node::reply_sink, private node::observer {
 public:
  struct outcome {
    std::optional<kv::errc> error{};
    std::optional<wire::request_errc> refusal{};
    lease_id lease{};
    session_id session{};
    std::int64_t ttl_s = 0;

    [[nodiscard]] bool is_good() const { return !error && !refusal; }
  };
  /// Each key with the revision of its last change.
  using key_map = std::map<std::string, revision>;
  using batch_check = std::function<void(node_id origin, const key_map& before, const key_map& after)>;

  /// A founding member. A client waits for each command.
  explicit chartered_store(const ledger::charter& first);
  /// A member that has installed a snapshot. No client waits here.
  explicit chartered_store(node::loaded_snapshot from);

  /// Applies the block in slices of that cost. Whether a common snapshot is due after it.
  bool apply(hotstuff::block_ref b, std::size_t slice = 1000);
  /// Writes a common snapshot.
  [[nodiscard]] node::snapshot_summary save(const node::snapshot_place& place);
  /// Writes a common snapshot, and reads it again.
  [[nodiscard]] std::pair<node::snapshot_summary, node::loaded_snapshot> snapshot();
  /// The same with any mark in the header.
  [[nodiscard]] storage::result<node::loaded_snapshot> load_as(const snapshot_mark& mark);
  void check_batches(batch_check c) { check_ = std::move(c); }

  [[nodiscard]] const kv::store& store() const { return state_.store(); }
  [[nodiscard]] const node::ledger_state& ledger() const { return *runner_.ledger(); }
  [[nodiscard]] key_map keys() const;
  /// One for each command of the last block.
  [[nodiscard]] const std::vector<outcome>& outcomes() const { return outcomes_; }
  /// The records that the last block's transactions have visited. A limit depends on them, so members must count alike.
  [[nodiscard]] std::size_t visits() const { return visits_; }

 private:
  void run(std::size_t slice);
  void batch_begins(const hotstuff::batch& b, log_index first, term of) override;
  void batch_applied(const hotstuff::batch& b) override;
  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const node::reply_to&, wire::request_errc why, std::string_view) override {
    outcomes_.push_back({.refusal = why});
  }
  void flush() override {}
  void entry_applied(const entry&, const kv::store&) override;

  node::sink_set sinks_;
  node::pending_table pending_{sinks_};
  node::applier state_;
  node::block_runner runner_;
  batch_check check_;
  key_map before_;
  std::vector<outcome> outcomes_;
  std::uint64_t transactions_ = 0;
  std::size_t visits_ = 0;
};

} // namespace quorumd::test
