#pragma once

#include "coro/loop.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"

#include <cstddef>
#include <string_view>

namespace quorumd::api::etcd {

/// The state of a call that is more than one request and one answer: a stream of requests, or a call of several steps.
/// Belongs to the connection's loop.
class long_call {
 public:
  long_call() = default;
  long_call(const long_call&) = delete;
  long_call& operator=(const long_call&) = delete;
  virtual ~long_call() = default;

  /// Takes the next message of a stream of requests.
  virtual void take_message(std::string_view) {}
  /// Sees an answer or a refusal before the client does. True: the record is not for the client.
  [[nodiscard]] virtual bool intercept(const staged&) { return false; }
  /// The status with which the client hears of a refusal that was not intercepted.
  [[nodiscard]] virtual grpc_status explain(const grpc_status& s) const { return s; }
  /// Whether the call ends if the client has no more messages.
  [[nodiscard]] virtual bool has_answered_all() const { return false; }
  /// Whether the call holds a slot of the service, so that the connection cannot end before it.
  [[nodiscard]] virtual bool holds_slot() const { return true; }

  /// Ends the call with that status, now or soon.
  virtual void fail(const grpc_status& s) = 0;
  /// The client has left, or has the whole answer.
  virtual void cancel() {}
  /// The call needs a leader, and there was none for long.
  virtual void leader_lost() { fail(no_leader()); }
  /// Called regularly.
  virtual void tick(coro::time_point) {}
  /// The socket took so many bytes of the call's messages.
  virtual void sent(std::size_t) {}
  /// The window or the budget may allow more messages.
  virtual void capacity_freed() {}
};

} // namespace quorumd::api::etcd
