#pragma once

#include "daemon/api/etcd/calls/call.hpp"
#include "daemon/api/etcd/calls/call_intake.hpp"
#include "daemon/api/etcd/calls/call_output.hpp"
#include "daemon/api/etcd/calls/call_table.hpp"
#include "daemon/api/etcd/calls/carrier.hpp"
#include "daemon/api/etcd/calls/page_sender.hpp"
#include "daemon/api/etcd/encoding/answer_encoder.hpp"
#include "daemon/api/etcd/encoding/event_encoder.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"
#include "daemon/api/http/http_router.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::api::etcd {

/// The calls of etcd's API that one connection has in flight. The folders of daemon/api/etcd follow a call's way:
///
///     transport   HTTP/2, HTTP/1.1 and WebSocket frame the bytes, and report what the socket has taken
///     calls       call_table owns the calls, call_intake cuts their messages, and call_output ends and counts them
///     services    one file for each of etcd's services turns messages into requests of the `service`
///     encoding    protobuf and JSON; answers are encoded on the group's loop, straight from the store
///
/// This class passes each event of the transport, and each answer of the group, to the part that it concerns. Below it
/// every message has gRPC's prefix, also that of a call in JSON (json_call). The requests of one read are parsed into
/// one arena and reach the group as one batch.
///
/// A call is opened, then running, and may end early (call_stage). Only its transport closes it, when the client has
/// the whole answer or has given up. The group may still answer a closed call, so answers name calls by id.
/// A new method needs a row in methods.cpp, and a case in its service. Belongs to the connection's loop.
class open_calls final : private protocol_events {
 public:
  /// All connections share the encoder. `routes` gets the answers to plain requests.
  open_calls(service& s, carrier& by, http_router& routes, event_encoder& events)
      : service_(s)
      , routes_(routes)
      , calls_(s)
      , output_(s, calls_, by)
      , intake_(s, calls_, output_, events)
      , pages_(s, output_)
      , encoder_(s.node(), routes) {
    s.attach(*this, encoder_);
  }
  open_calls(const open_calls&) = delete;
  open_calls& operator=(const open_calls&) = delete;

  /// Begins a call in gRPC. The carrier fills the head before it passes the first bytes.
  call_head& begin(std::int32_t id, message_sink& sink);
  /// Begins a call in JSON, or continues one as such that has got no bytes yet. It gets the method of `o`.
  call_head& begin_json(json_framing& to, json_call::options o);
  /// Null: there is no such call.
  [[nodiscard]] call_head* find(std::int32_t id);
  /// Takes bytes of the request, which is complete after the last ones. This and the functions below may answer the
  /// call before they return. False: there is no such call.
  bool receive(std::int32_t id, std::span<const std::byte> bytes, bool are_last);
  /// Ends the call, because its request is malformed.
  void reject(std::int32_t id, const grpc_status& why);
  /// Whether the call is in JSON, and an object of its request is incomplete.
  [[nodiscard]] bool is_within_object(std::int32_t id);
  /// The client gave the call up, or has the whole answer.
  void closed(std::int32_t id);
  /// The socket took so many bytes of the call's answer. 0 bytes: it took a part of a message that counts when it is
  /// whole.
  void sent(std::int32_t id, std::size_t bytes);
  /// The client has changed carrier::window_of() the call.
  void window_changed(std::int32_t id);
  /// The requests of this read were passed on.
  void end_of_read() { intake_.end_of_read(); }
  /// Continues calls that waited for capacity.
  void resume_waiting();
  /// Takes the replies that arrived.
  reply_batch take_replies();
  /// Whether no call waits for capacity or for its next page.
  [[nodiscard]] bool settled() const { return !intake_.has_waiting() && pages_.idle(); }
  /// The node stops. Refuses the calls that wait for their turn, and ends the calls that last.
  void stop();
  /// The reader has ended. Closes the calls that last.
  void close_streams();
  /// Drops all answers that are still to be sent.
  void drop();
  /// Checks all calls regularly. With many calls it checks only once a second, and returns false in between.
  bool check_deadlines(coro::time_point now);
  /// The calls whose request is incomplete and has not continued for so long.
  [[nodiscard]] std::vector<std::int32_t> late(coro::time_point now, coro::duration timeout) const {
    return intake_.late(now, timeout);
  }

 private:
  // protocol_events
  void refuse(std::uint64_t id, node::request_errc why, std::string_view text) override;
  void refuse(std::uint64_t id, const kv::error& why) override;
  void reply_capacity_freed() override;

  void receive_json(call& c, std::span<const std::byte> text, bool is_last);
  void deliver(const staged& s);
  void refuse_with(std::uint64_t id, const grpc_status& s);
  void check_long_calls(coro::time_point now);

  // The connection's loop.
  service& service_;
  http_router& routes_;
  call_table calls_;
  call_output output_;
  call_intake intake_;
  page_sender pages_;
  wire::byte_buffer came_{idle_buffer_bytes}; ///< records that the group staged
  coro::time_point checked_at_;               ///< the last check of all calls

  // The group's loop.
  answer_encoder encoder_;
};

} // namespace quorumd::api::etcd
