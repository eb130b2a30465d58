#pragma once

#include "daemon/node/common/requests/keyspace_bytes.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <deque>
#include <map>

namespace quorumd::node {

/// Forwards a follower's writes to the leader, and answers them. None is forwarded twice: if the stream breaks, its
/// outcome is unknown.
///
/// An answer waits until this node has applied the write. So the client finds its write here, too, with a stale read or
/// a watch. If this node lags far, the answer leaves after a while anyway. Belongs to the group's loop.
class forwarder final : public request_queue {
 public:
  forwarder(const turn_context& turn, coro::duration held_max, group_id group, std::uint64_t first_id,
            wire::peer_sender& transport, const apply_queues& stores)
      : turn_(turn)
      , held_max_(held_max)
      , group_(group)
      , transport_(transport)
      , stores_(stores)
      , first_id_(first_id) {}

  void forward(node_id leader, write_request r);
  /// Only the first answer of the member that was asked counts.
  void answered(node_id leader, wire::forward_reply m);
  /// The stream to the member broke.
  void peer_lost(node_id peer);
  /// This node's state has moved.
  void applied();

  /// Bytes of the commands that wait for the leader.
  [[nodiscard]] command_bytes bytes() const { return bytes_; }
  [[nodiscard]] std::size_t bytes_of(kv::keyspace_id id) const { return by_keyspace_.of(id); }

  [[nodiscard]] std::size_t size() const override { return size_; }
  void expire(coro::time_point now) override;
  void end() override { expire(coro::time_point::max()); }

 private:
  struct sent_write {
    node_id leader; ///< 0: it has ended
    coro::time_point deadline;
    reply_to to;
    command_bytes bytes;
    kv::keyspace_id keyspace;
  };
  struct held_answer {
    sent_write of;
    wire::forward_reply reply;
  };
  using held_answers = std::deque<held_answer>;

  [[nodiscard]] sent_write take(sent_write& w);
  void fail(sent_write& w, request_errc why);
  void drop_ended();
  [[nodiscard]] bool is_applied(const held_answer& a) const;
  void tell(const held_answer& a);

  const turn_context& turn_;
  const coro::duration held_max_;
  const group_id group_;
  wire::peer_sender& transport_;
  const apply_queues& stores_;
  std::uint64_t first_id_; ///< that of the oldest write in sent_
  std::deque<sent_write> sent_;
  command_bytes bytes_;
  keyspace_bytes by_keyspace_;
  held_answers held_;                              ///< in the order of their indexes
  std::map<kv::keyspace_id, held_answers> behind_; ///< these wait only for the queue of their keyspace
  std::size_t size_ = 0;                           ///< sent and held
};

} // namespace quorumd::node
