#pragma once

#include "daemon/kv/decision.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/request_queues.hpp"
#include "daemon/node/keyspace/accounts/auth_view.hpp"
#include "daemon/node/keyspace/accounts/password_desk.hpp"
#include "daemon/node/keyspace/accounts/rights_gate.hpp"
#include "daemon/node/keyspace/keyspace_context.hpp"

#include <cstddef>
#include <optional>
#include <string_view>

namespace quorumd::node {

/// Users and their rights, for requests that are not in the log: reads, log-ins, questions about users, and calls about
/// the cluster. The state machine decides about the log, with the same function. Belongs to the group's loop.
class account_service final : public request_queue {
 public:
  /// Without a hasher, requests with passwords are refused.
  account_service(const password_desk::options& o, password_hasher* h, const keyspace_context& c);

  // --- from any thread ---
  [[nodiscard]] const auth_view& view() const { return view_; }

  // --- on the group's loop ---
  [[nodiscard]] access_guard& guard() { return guard_; }
  [[nodiscard]] rights_gate& gate() { return gate_; }
  /// The state goes further, or is another one.
  void applied();
  /// Whether a read from this member's own state must ask the leader nevertheless: the member is not ready, or has yet
  /// to apply the caller's log-in.
  [[nodiscard]] bool lags_for(const read_request& r) const {
    return (r.needs_data && !context_.ready.holds()) || gate_.is_late(r.by);
  }
  /// Takes a request with a password.
  void take_password(const reply_to& to, coro::time_point deadline, const credentials_ref& by, password_request r);
  /// Why the caller may not read this; nothing if the read is allowed. `transaction` is null for a range.
  [[nodiscard]] std::optional<kv::error> objection_to(const read_request& r, const kv::command* transaction);
  /// The same for a question about leases.
  [[nodiscard]] std::optional<kv::error> objection_to_question(const read_request& r);
  /// The memory of a packed value tells its writer something about its base, which may be somebody else's value.
  [[nodiscard]] bool may_see_savings(const read_request& r) const {
    return context_.state.store().allows(caller_of(r.by), kv::action::inspect).has_value();
  }
  /// Answers a question about users and roles.
  void answer(const read_request& r);
  /// Tells the log which tokens were used; called a few times a second.
  void maintain();

  [[nodiscard]] std::size_t size() const override { return passwords_.size(); }
  /// Clients that guess passwords must not delay a stop.
  [[nodiscard]] std::size_t finishing() const override { return 0; }
  void expire(coro::time_point now) override { passwords_.expire(now); }
  void refuse(request_errc why, std::string_view detail) override;
  void end() override;

 private:
  const keyspace_context& context_;
  chunk_arena arena_{1024}; ///< small, because every keyspace has one
  access_guard guard_;
  rights_gate gate_;
  password_desk passwords_;
  auth_view view_;
};

} // namespace quorumd::node
