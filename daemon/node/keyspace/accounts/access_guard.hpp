#pragma once

#include "daemon/kv/decision.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/node/state/applier.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::node {

/// Asks kv::decide about requests that are not in the log. It reports refusals to the audit log, and collects the
/// tokens in use. Belongs to the group's loop.
class access_guard {
 public:
  access_guard(const applier& state, observer& o)
      : state_(state)
      , observer_(o) {}

  [[nodiscard]] const kv::store& store() const { return state_.store(); }
  [[nodiscard]] kv::result<void> check(const credentials_ref& by, const kv::any_request& what) {
    return by ? check(by->view(), by->from, what) : check({}, {}, what);
  }
  [[nodiscard]] kv::result<void> check(const kv::caller& by, std::string_view from, const kv::any_request& what);
  /// Whether the caller is no user, or a user without a role, while authentication is on. Guests may use only half of
  /// what all clients share.
  [[nodiscard]] bool is_guest(const kv::caller& by) const;
  /// Keeps the token from ending for want of use.
  void note_use(std::string_view digest);
  /// Reports an event to the audit log. Adds the caller's address, and the caller unless the record has a user.
  void audit(const credentials_ref& by, audit_record r);
  /// The digests of the tokens whose use the log must learn of, so that they do not end.
  [[nodiscard]] std::set<std::string> take_used_tokens() { return std::exchange(used_tokens_, {}); }

 private:
  const applier& state_;
  observer& observer_;
  std::set<std::string> used_tokens_; ///< at most kv::noted_tokens_max
};

} // namespace quorumd::node
