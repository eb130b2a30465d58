#pragma once

#include "coro/loop.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/group/peer_event.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace quorumd::node {

/// The streams to members that nobody trusts. Their messages wait in a lane for each member, and the lanes take turns,
/// so a flood delays only its sender. The transport bounds the bytes in each lane. Belongs to the group's loop.
class peer_lanes {
 public:
  struct handler {
    virtual ~handler() = default;
    virtual void handle(node_id from, wire::peer_message& m) = 0;
    /// Whether further messages may be handled now.
    [[nodiscard]] virtual bool has_room() const = 0;
  };

  peer_lanes(coro::loop& loop, wire::peer_sender& transport, peer_registry& streams)
      : loop_(loop)
      , transport_(transport)
      , streams_(streams) {}

  void take(peer_event& e);
  /// Handles messages for about a millisecond. After a costly one, the sender rests for as long, unless it leads.
  void serve(handler& h, node_id leader);
  /// When serve() has something to do.
  [[nodiscard]] coro::time_point due() const;

  /// Drops the message for a member whose queue is full. Returns the number of members that get it.
  std::size_t send(std::span<const node_id> to, std::span<const std::byte> message, wire::traffic priority) const;
  /// Closes the stream, and counts that.
  void refuse(node_id id, const std::string& why);

  [[nodiscard]] std::vector<node_id> connected() const;
  [[nodiscard]] bool is_connected(node_id id) const;
  [[nodiscard]] std::uint64_t refused(node_id id) const;

 private:
  struct lane {
    bool up = false;
    std::uint64_t refused = 0;
    std::deque<peer_event> events;
    std::size_t next = 0; ///< in the first of them
    coro::time_point rests_until;

    void reset(bool is_up);
  };

  coro::loop& loop_;
  wire::peer_sender& transport_;
  peer_registry& streams_;
  std::map<node_id, lane> lanes_;
  node_id last_; ///< had its turn
};

} // namespace quorumd::node
