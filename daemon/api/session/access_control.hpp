#pragma once

#include "daemon/api/auth/tokens.hpp"
#include "daemon/api/session/admission_control.hpp"
#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/api/session/session_context.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::api {

/// Identifies the callers of one connection, and checks the rights that are local to this member. The group checks all
/// other rights, together with the state. Belongs to the connection's loop.
class access_control {
 public:
  access_control(session_context& s, admission_control& admission, reply_outbox& outbox)
      : session_(s)
      , admission_(admission)
      , outbox_(outbox) {}

  /// The caller who shows this token.
  [[nodiscard]] const node::credentials_ref& caller_with(std::string_view token) {
    return tokens_.read(token, session_.read_at, session_.node.auth().revision());
  }
  [[nodiscard]] token_reader& tokens() { return tokens_; }
  /// A request of this caller has arrived. It may show that the client is no guest.
  void meet(const node::credentials_ref& by) {
    if (session_.guest.shows(by)) examine(by);
  }
  [[nodiscard]] const guest_status& guest() const { return session_.guest; }
  /// The caller to write into the log: nobody, as long as the cluster never had a user. A token of a log-in shows that
  /// it has some, also to a witness and to a member that lags.
  [[nodiscard]] kv::caller named(const node::credentials_ref& by) const;
  /// Refuses a request that is beyond the level of an admin socket's user, and then returns false.
  [[nodiscard]] bool is_within_level(std::uint64_t id, const kv::any_request& what) const;
  /// Whether the connection may write the command. It sends no refusal.
  [[nodiscard]] bool may_write(const kv::command& c) const;
  /// Why the connection may no longer use its keyspace; nothing if it may.
  [[nodiscard]] std::optional<route_fault> eviction() const {
    return session_.pass ? session_.pass->objection() : std::nullopt;
  }

 private:
  void examine(const node::credentials_ref& by);

  session_context& session_;
  admission_control& admission_;
  reply_outbox& outbox_;
  token_reader tokens_{session_.options.jwt, session_.client, std::string(session_.node.keyspace_name())};
};

} // namespace quorumd::api
