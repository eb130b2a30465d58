#pragma once

#include "daemon/kv/decision.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/accounts/access_guard.hpp"
#include "daemon/node/keyspace/accounts/read_barrier.hpp"
#include "daemon/node/keyspace/keyspace_context.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace quorumd::node {

/// A request that is neither a command nor a read of keys.
struct action_request {
  credentials_ref by;
  kv::action what;
  coro::time_point deadline;
  reply_to to{};             ///< only tells whether the client has left
  bool linearizable = false; ///< the state must have everything that was acknowledged before
};

/// The decision about a request.
struct verdict {
  request_errc undecided = request_errc::none; ///< why this member could not decide
  std::optional<kv::error> refusal{};

  [[nodiscard]] explicit operator bool() const { return undecided == request_errc::none && !refusal; }
};

/// Holds a request back until this member's state is good enough to decide about its caller, and then asks the guard.
/// Belongs to the group's loop.
class rights_gate {
 public:
  using receiver = std::move_only_function<void(const verdict&) const>;
  rights_gate(const keyspace_context& c, access_guard& guard);

  /// Runs `then` at once or later. The requests of one stream of watches keep their order.
  void judge(action_request r, receiver then);
  /// Whether the write may go on to the log. If not, the gate has taken it, and answers it or lets it in again. So a
  /// caller without the right costs no disk. The store still decides when it applies the command.
  [[nodiscard]] bool passes(write_request& r);
  /// Runs the work once this member has everything that was acknowledged before.
  void when_current(read_barrier::work w, coro::time_point deadline, const reply_to& to);
  /// Whether the token is from a log-in that this member has yet to apply.
  [[nodiscard]] bool is_late(const credentials_ref& by) const;

  /// The member has become ready.
  void open();
  /// Ends every wait: the node stops.
  void end();

 private:
  [[nodiscard]] bool needs_state(const action_request& r) const;
  void judge_soon(action_request r, receiver then);
  [[nodiscard]] verdict decide(const action_request& r);
  void decide_when_current(write_request r, std::string token);
  [[nodiscard]] std::optional<kv::error> beyond_guests_share(const kv::logged_command& c);

  const keyspace_context& context_;
  access_guard& guard_;
  read_barrier unready_; ///< requests that came before this member was ready
  read_barrier strict_;  ///< these fail without a leader
  read_barrier briefly_; ///< these are decided after a second, also without a leader
  /// Writes that wait in `strict_`, by their token. Its later writes wait too, so that they keep their order.
  std::map<std::string, std::size_t, std::less<>> waiting_by_token_;
  bool lets_in_ = false; ///< a write that has waited is passing
  /// Sessions that guests asked for since `counted_since_`. The state may not have them yet.
  std::size_t guest_sessions_ = 0;
  coro::time_point counted_since_;
};

} // namespace quorumd::node
