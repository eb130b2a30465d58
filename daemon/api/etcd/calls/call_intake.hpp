#pragma once

#include "daemon/api/etcd/calls/call_output.hpp"
#include "daemon/api/etcd/calls/call_request.hpp"
#include "daemon/api/etcd/calls/call_table.hpp"
#include "daemon/api/etcd/encoding/event_encoder.hpp"
#include "daemon/api/session/service.hpp"

#include <google/protobuf/arena.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

namespace quorumd::api::etcd {

/// Cuts the bytes of calls into messages, and passes each to its service (services.hpp). While the client's budget
/// allows no more requests, calls wait here in their order. Streams of renewals have a budget and a queue of their own.
/// They share the budget of other calls in turns of equal memory, so neither side starves. Belongs to the connection's
/// loop.
class call_intake {
 public:
  call_intake(service& s, call_table& calls, call_output& output, event_encoder& events)
      : service_(s)
      , calls_(calls)
      , output_(output)
      , context_{.service = s, .output = output, .events = events, .arena = arena_} {}

  void data(call& c, std::span<const std::byte> bytes);
  /// The request is complete.
  void whole(call& c);
  /// The command of a call in the stage `trial` was answered.
  void end_trial(call& c, bool is_too_large);
  /// Frees the messages that were passed on.
  void end_of_read() { arena_.Reset(); }
  /// The calls whose request is incomplete and has not continued for so long.
  [[nodiscard]] std::vector<std::int32_t> late(coro::time_point now, coro::duration timeout) const;

  [[nodiscard]] bool has_waiting() const { return !renewals_.empty() || !others_.empty(); }
  /// Continues waiting calls while the budget allows it.
  void take_waiting();
  /// Empties the queues, and ends those of their calls that hold no slot.
  void refuse_waiting(const grpc_status& s);
  /// Empties the queues, because the client has left.
  void forget_waiting();

 private:
  using call_queue = std::deque<std::int32_t>;

  [[nodiscard]] call_queue& queue_of(const call& c) { return renews(c.head.what) ? renewals_ : others_; }
  /// Whether there is memory and a slot for the call's next request.
  [[nodiscard]] bool may_take(const call& c) const;
  void wait(call& c);
  /// False: the queue is empty, or its first call must wait on.
  [[nodiscard]] bool take_first(call_queue& waiting);
  /// False: the call was refused.
  [[nodiscard]] bool start(call& c);
  [[nodiscard]] std::optional<grpc_status> admit(call& c);
  void take_unary(call& c);
  void take_only_message(call& c);
  /// `in_turn`: the calls that waited before this one were served.
  void take_stream(call& c, bool in_turn = false);

  service& service_;
  call_table& calls_;
  call_output& output_;
  google::protobuf::Arena arena_;
  const call_context context_;
  call_queue renewals_;
  call_queue others_;
  std::size_t renewals_due_ = 0; ///< so many may take the common budget before the next call of `others_`
};

} // namespace quorumd::api::etcd
