#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "daemon/node/common/measuring/stage_recorder.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/request_queue.hpp"
#include "daemon/node/common/requests/sink_set.hpp"
#include "daemon/node/common/requests/write_failures.hpp"
#include "daemon/node/raft/writes/forward_table.hpp"
#include "daemon/node/raft/writes/held_answers.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::node {

/// Forwards a follower's writes to the leader, and answers them. An answer waits until this node's own state has what
/// the answer tells of, so that the client finds its write here, too. Belongs to the group's loop.
class forwarder final : public request_queue {
 public:
  struct seams {
    group_id group;
    const coro::loop& loop;
    wire::peer_sender& transport;
    sink_set& sinks;
    write_failures& failures;
    stage_recorder& stages;
  };
  /// `first_id` differs for each start of the node, so that a late answer to its earlier life finds no request. Answers
  /// wait for this node's state for `held_max` at most.
  forwarder(const seams& s, std::uint64_t first_id, coro::duration held_max);

  void forward(node_id leader, write_request r);
  /// The leader answered.
  void answered(node_id leader, wire::forward_reply m, const apply_queues& state);
  /// The stream to the member broke.
  void peer_lost(node_id peer);
  /// This node's state has moved.
  void applied(const apply_queues& state) { held_.applied(state); }

  /// Bytes of the commands that wait for the leader.
  [[nodiscard]] std::size_t bytes() const { return sent_.bytes(); }
  [[nodiscard]] std::size_t bytes_of(kv::keyspace_id id) const { return sent_.bytes_of(id); }
  [[nodiscard]] std::size_t bulk_bytes() const { return sent_.bulk_bytes(); }

  [[nodiscard]] std::size_t size() const override { return sent_.size() + held_.size(); }
  void expire(coro::time_point now) override;
  void end() override;

 private:
  void answer(const forward_table::record& of, const wire::forward_reply& m);

  const seams seams_;
  const coro::duration held_max_;
  forward_table sent_;
  held_answers held_;
};

} // namespace quorumd::node
