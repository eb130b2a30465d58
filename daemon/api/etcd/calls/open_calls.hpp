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
#include "daemon/api/http/http_routes.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::api::etcd {

/// The calls of etcd's API that one connection has under way, over any transport. It passes each event of the
/// connection, and each answer of the group, to the part that it concerns. Messages in both directions have gRPC's
/// prefix. The requests of one read are parsed into one arena and passed to the group as one batch.
/// Belongs to the connection's loop.
class open_calls final : private protocol_events {
 public:
  /// All connections share the encoder. `routes` gets the answers to plain requests.
  open_calls(service& s, carrier& by, http_routes& routes, event_encoder& events)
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

  /// Begins a call. The carrier fills the head before it passes the first bytes.
  call_head& begin(std::int32_t id);
  /// Null: there is no such call.
  [[nodiscard]] call_head* find(std::int32_t id);
  /// Takes bytes of the call's messages. This and the functions below may answer the call before they return.
  void data(std::int32_t id, std::span<const std::byte> bytes);
  /// The request is complete.
  void whole(std::int32_t id);
  /// The client gave the call up, or has the whole answer.
  void closed(std::int32_t id);
  /// The socket took so many bytes of the call's answer. 0 bytes: it took a part of a message that counts when it is
  /// whole.
  void left(std::int32_t id, std::size_t bytes);
  /// The client has changed carrier::window_of() the call.
  void window_changed(std::int32_t id);
  /// The requests of this read were passed on.
  void end_of_read() { intake_.end_of_read(); }
  /// Continues calls that waited for room.
  void take_left();
  /// Takes the replies that arrived.
  answered take_replies();
  /// Whether no call waits for room or for its next page.
  [[nodiscard]] bool settled() const { return !intake_.has_waiting() && pages_.idle(); }
  /// The node stops. Refuses the calls that wait for their turn, and ends the calls that last.
  void stop();
  /// The reader has ended. Closes the calls that last.
  void close_streams();
  /// Drops all answers that are still to be sent.
  void drop();
  /// Checks all calls regularly. With many calls it checks only once a second, and returns false in between.
  bool look(coro::time_point now);
  /// The calls whose request is incomplete and has not continued for so long.
  [[nodiscard]] std::vector<std::int32_t> late(coro::time_point now, coro::duration patience) const {
    return intake_.late(now, patience);
  }

 private:
  // protocol_events
  void refuse(std::uint64_t id, node::request_errc why, std::string_view text) override;
  void refuse(std::uint64_t id, const kv::error& why) override;
  void reply_room_came() override;

  void deliver(const staged& s);
  void refuse_with(std::uint64_t id, const grpc_status& s);
  void look_after_long_calls(coro::time_point now);

  // The connection's loop.
  service& service_;
  http_routes& routes_;
  call_table calls_;
  call_output output_;
  call_intake intake_;
  page_sender pages_;
  wire::byte_buffer came_{idle_buffer_bytes}; ///< records that the group staged
  coro::time_point looked_at_;                ///< when look() last checked all calls

  // The group's loop.
  answer_encoder encoder_;
};

} // namespace quorumd::api::etcd
