#pragma once

#include "daemon/ledger/book.hpp"
#include "daemon/ledger/holdings.hpp"
#include "daemon/node/state/applier.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace quorumd::node {

/// The replicated state beside the store.
struct ledger_state {
  ledger::book book;
  ledger::holdings held;
  std::uint64_t skipped_snapshots = 0; ///< since the last one, because the store is large
};

/// Everything that a Raft leader would decide by itself: rights, the quota, and the time of leases and sessions. Each
/// member has its own leases and sessions, and a share of their tables, so that no other member can use them up.
class member_rules final : public command_rules {
 public:
  member_rules(const applier& state, std::optional<ledger_state>& ledger)
      : state_(state)
      , ledger_(ledger) {}

  void begin_block() { spent_.clear(); }
  /// The next commands are that batch's. The charter outlives them.
  void begin_batch(const hotstuff::batch& b, const ledger::charter& c);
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

  [[nodiscard]] std::optional<kv::errc> objection_to(const kv::command& c);
  [[nodiscard]] std::optional<refusal> charge(const kv::command& c);
  [[nodiscard]] std::optional<refusal> check_quota(const kv::command& c) const;

  [[nodiscard]] bool is_foreign(lease_id id) const;
  [[nodiscard]] bool owns(session_id id) const;
  [[nodiscard]] kv::result<kv::reply> answer(const kv::lease_question& q, bool awaited);
  [[nodiscard]] lease_id derive_lease_id(log_index at) const;

  const applier& state_;
  std::optional<ledger_state>& ledger_;
  const ledger::charter_member* member_ = nullptr;
  std::size_t sessions_max_ = 0;
  std::uint64_t now_ms_ = 0; ///< the later of the log's time and the batch's clock

  bool repeats_ = false;            ///< the command has taken effect before
  std::map<node_id, effort> spent_; ///< for each origin in this block
};

} // namespace quorumd::node
