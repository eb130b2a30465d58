#pragma once

#include "daemon/ledger/book.hpp"
#include "daemon/ledger/holdings.hpp"
#include "daemon/ledger/usage.hpp"
#include "daemon/node/state/applier.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace quorumd::node {

/// The replicated state beside the store.
struct ledger_state {
  ledger::book book;
  ledger::holdings held;
  std::uint64_t skipped_snapshots = 0; ///< since the last one, because the store is large
  ledger::usage used{};

  [[nodiscard]] bool has_quotas() const { return book.in_force()->level >= ledger::quota_level; }
  /// The bytes that count towards the member's quota, if has_quotas().
  [[nodiscard]] std::uint64_t used_by(node_id member) const {
    return used.of(member) + held.count(member, ledger::holdings::kind::lease) * ledger::lease_bytes;
  }
};

/// Whether the store would reach that quota if its history had that size.
[[nodiscard]] bool is_full_with(const kv::store& store, std::uint64_t quota_bytes, std::uint64_t history_bytes);

/// Everything that a Raft leader would decide by itself: rights, the quota, and the time of leases and sessions. Each
/// member has its own leases and sessions, and a share of their tables, so that no other member can use them up.
class member_rules final : public command_rules {
 public:
  member_rules(const applier& state, std::optional<ledger_state>& ledger)
      : state_(state)
      , ledger_(ledger) {}

  void begin_block(std::shared_ptr<const ledger::charter> rights);
  /// The next commands are that batch's.
  void begin_batch(const hotstuff::batch& b);
  /// The next commands are the cluster's own.
  void end_batch() { member_ = nullptr; }

 private:
  struct effort {
    std::size_t visits = 0;
    std::size_t copied_bytes = 0;
    std::size_t sessions_given_up = 0;
  };

  [[nodiscard]] std::optional<ruling> before(log_index at, kv::logged_command& c, bool awaited) override;
  void after(const kv::logged_command& c, const kv::result<kv::reply>& r) override;
  [[nodiscard]] bool compacts_when_full() const override { return ledger_ && ledger_->has_quotas(); }

  [[nodiscard]] std::optional<kv::errc> objection_to(const kv::command& c);
  [[nodiscard]] std::optional<refusal> charge(const kv::command& c);
  [[nodiscard]] std::optional<refusal> check_quota(const kv::command& c) const;
  [[nodiscard]] std::optional<refusal> check_own_quota(const kv::command& c) const;

  [[nodiscard]] bool is_foreign(lease_id id) const;
  [[nodiscard]] bool owns(session_id id) const;
  [[nodiscard]] kv::result<kv::reply> answer(const kv::lease_question& q, bool awaited);
  [[nodiscard]] lease_id derive_lease_id(log_index at) const;

  const applier& state_;
  std::optional<ledger_state>& ledger_;
  std::shared_ptr<const ledger::charter> rights_; ///< null before the first block
  revision counted_;                              ///< the last one that the usage has seen
  const ledger::charter_member* member_ = nullptr;
  std::size_t sessions_max_ = 0;
  std::uint64_t now_ms_ = 0; ///< the later of the log's time and the batch's clock

  bool repeats_ = false;            ///< the command has taken effect before
  std::map<node_id, effort> spent_; ///< for each origin in this block
};

} // namespace quorumd::node
