#pragma once

#include "daemon/api/session/reply_account.hpp"
#include "daemon/api/session/session_context.hpp"

#include <cstddef>

namespace quorumd::api {

/// Counts the memory of one client's requests and replies in the pools of all clients, and applies backpressure.
/// Belongs to the connection's loop.
class memory_budget {
 public:
  memory_budget(const session_context& s, reply_account& replies)
      : session_(s)
      , replies_(replies) {}

  /// False: the client's requests or replies take its whole share, and the connection must take no further request.
  [[nodiscard]] bool may_ask() const;
  /// How many more bytes of the pool this client may take.
  [[nodiscard]] std::size_t left_in(const shared_pool& pool) const {
    return session_.guest.is_guest() ? pool.left_for_guests() : pool.left();
  }
  /// Whether the memory for requests has room for so many more bytes of one that has `held` so far.
  [[nodiscard]] bool has_room_for(std::size_t more, std::size_t held);
  /// Whether the client took more than the guests' share while it was examined, and has turned out to be a guest.
  [[nodiscard]] bool has_overdrawn() const {
    return borrowed_ && !session_.guest.is_examined() && session_.guest.is_guest();
  }

  /// Counts bytes of a request in flight. A cursor counts as a request too, so cursors never hold back their pages.
  void charge(std::size_t bytes) {
    request_bytes_ += bytes;
    session_.memory.requests.take(bytes);
  }
  void refund(std::size_t bytes) {
    request_bytes_ -= bytes;
    session_.memory.requests.give(bytes);
  }

  /// Counts bytes of replies: holds() when this loop makes them, left() when the socket has taken them or they are
  /// dropped.
  void holds(std::size_t reply_bytes) { replies_.take(reply_bytes); }
  void left(std::size_t reply_bytes);
  /// Lets the group go on with replies that reply_outbox::has_room() denied, if there is room now.
  void offer_room();
  [[nodiscard]] std::size_t request_bytes() const { return request_bytes_; }
  [[nodiscard]] std::size_t reply_bytes() const { return replies_.held(); }

 private:
  const session_context& session_;
  reply_account& replies_;
  std::size_t request_bytes_ = 0;
  bool borrowed_ = false; ///< see has_overdrawn()
};

} // namespace quorumd::api
