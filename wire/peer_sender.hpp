#pragma once

#include "consensus/raft/message.hpp"
#include "coro/clock.hpp"
#include "wire/absences.hpp"
#include "wire/peer_message.hpp"

#include <cstddef>
#include <vector>

namespace quorumd::wire {

/// A message with its receiver.
struct peer_outgoing {
  node_id to;
  peer_message message;
};

/// Sends messages to the other members. Call it from any loop. A message to a member without a stream is dropped.
class peer_sender {
 public:
  virtual ~peer_sender() = default;

  // The messages are moved from; the vector is left empty with its memory.
  virtual void send(node_id to, peer_message m) = 0;
  virtual void send(group_id group, std::vector<raft::outgoing>& messages) = 0;
  virtual void send(std::vector<peer_outgoing>& messages) = 0;

  /// The stream to the leader is closed after this much silence. Other streams wait at least as long, and at least for
  /// their usual time. `leader` may be 0, or this node.
  virtual void set_patience(node_id leader, coro::duration patience) = 0;

  /// Whether there is a stream to the member.
  [[nodiscard]] virtual bool connected(node_id id) const = 0;
  /// Why members have no stream. It also names other nodes that are split from this one.
  [[nodiscard]] virtual absence_map absent() const { return {}; }
  /// Whether the queue to the member has room. Do not forward requests to a member that is not writable.
  [[nodiscard]] virtual bool writable(node_id id) const = 0;
  /// How many bytes can be queued until the member is not writable, counting those on their way to the queue. 0 without
  /// a stream.
  [[nodiscard]] virtual std::size_t room(node_id id) const = 0;
  /// Whether the stream would end if so many more bytes came, besides those that room() has allowed.
  [[nodiscard]] virtual bool would_overflow(node_id /*id*/, std::size_t /*bytes*/) const { return false; }
};

} // namespace quorumd::wire
