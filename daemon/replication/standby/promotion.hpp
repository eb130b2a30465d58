#pragma once

#include "daemon/replication/standby/account_copy.hpp"
#include "daemon/replication/standby/fence.hpp"
#include "daemon/replication/standby/lease_table.hpp"
#include "daemon/replication/standby/lineage.hpp"

#include <cstdint>
#include <memory>

namespace quorumd::standby {

/// Carries out an operator's request, one phase at a time. The standby follows between them.
///
/// The target opens only in a step that finds the request for a promotion, and the source only after a step that found
/// the request for an abort. So the target's log decides which of the two takes writes.
class promotion {
 public:
  struct parts {
    mirror::key_span& source;
    standby_client& target;
    lineage& history;
    verifier& keys;
    lease_table& leases;
    account_copy& accounts;
  };
  promotion(const plan& how, const parts& p)
      : plan_(how)
      , parts_(p)
      , target_(p.target) {}

  /// Forgets what is not in the checkpoint.
  void restart() { phase_ = phase::idle; }
  /// Whether the next phase needs no call that waits for the source, which may have been stopped for good.
  [[nodiscard]] bool needs_no_source() const;
  /// Whether advance() has work, so that the caller should not wait long for events.
  [[nodiscard]] bool is_requested() const { return target_.head().request != kv::standby_request::none; }
  void advance();
  /// Requests an abort if a fence of this standby stands without a promotion. The request for a fence can arrive after
  /// the abort of its attempt, and no source can refuse it.
  void reject_late_fence(const sighting& seen);
  /// Requests an abort in place of the promotion.
  [[noreturn]] void refuse(const std::string& why);

 private:
  enum class phase : std::uint8_t {
    idle,
    preparing,   ///< everything that takes long is done before the fence
    approaching, ///< the standby nears the source's revision
    fenced,      ///< it gets the last revisions
    settling,    ///< it gets the last users
  };

  [[nodiscard]] bool awaits_stop() const;
  [[nodiscard]] fence& the_fence();
  void note_trouble(std::string text);
  void promote();
  [[nodiscard]] bool has_accounts();
  void prepare();
  void raise_fence();
  void settle();
  void open();
  void abort();

  const plan& plan_;
  const parts parts_;
  standby_client& target_;
  std::unique_ptr<fence> fence_;
  phase phase_ = phase::idle;
  revision goal_; ///< the source's revision, while approaching and once fenced
  coro::time_point goal_set_;
  unsigned approaches_ = 0;
  bool has_met_foreign_ = false; ///< at the last check of the fence
};

} // namespace quorumd::standby
