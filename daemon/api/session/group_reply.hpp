#pragma once

#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/node/common/requests/request.hpp"

#include <cstdint>

namespace quorumd::api {

/// The reply that a service::call() is owed. Copies stand for the same reply, and exactly one of them must send it.
/// Belongs to the group's loop.
class group_reply {
 public:
  group_reply(reply_outbox& outbox, node::keyspace& space, const node::reply_to& to)
      : outbox_(outbox)
      , keyspace_(space)
      , to_(to) {}

  /// The id that the protocol gave to the request.
  [[nodiscard]] std::uint64_t id() const { return to_.id; }
  [[nodiscard]] const node::reply_to& to() const { return to_; }
  [[nodiscard]] const coro::clock& clock() const { return outbox_.session().loop.timers().the_clock(); }
  [[nodiscard]] node::keyspace_host& node() const { return outbox_.session().node; }
  [[nodiscard]] const session_options& options() const { return outbox_.session().options; }
  /// The members, with the addresses that keep this client in its keyspace.
  [[nodiscard]] client::members_reply as_reached(client::members_reply all) const {
    if (const auto& route = options().route)
      for (client::member_row& row : all.rows) route->redirect(row);
    return all;
  }
  /// Whether the client's budget admits a large reply.
  [[nodiscard]] bool has_room() const { return outbox_.has_room(to_); }
  /// `encode` appends the reply to a wire::byte_buffer, unless the client has left.
  template <class Encode>
  void send(Encode encode) const {
    outbox_.reply(keyspace_, to_, encode);
  }

 private:
  reply_outbox& outbox_;
  node::keyspace& keyspace_;
  node::reply_to to_;
};

} // namespace quorumd::api
