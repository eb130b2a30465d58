#pragma once

#include "daemon/node/raft/members/feature_levels.hpp"
#include "daemon/node/raft/raft_context.hpp"
#include "daemon/node/raft/writes/forward_replies.hpp"
#include "daemon/node/raft/writes/forwarder.hpp"
#include "daemon/node/raft/writes/write_path.hpp"

#include <utility>

namespace quorumd::node {

/// Brings the writes of clients into the leader's log: this member's own, and those that other members forward.
/// Belongs to the group's loop.
class raft_writes {
 public:
  raft_writes(const raft_context& c, feature_levels& levels);

  void add(write_request r) { path_.add(std::move(r)); }
  /// Proposes or forwards the writes whose turn it is.
  void propose();
  /// See write_path::due().
  [[nodiscard]] coro::time_point due() { return path_.due(); }
  /// There may be a leader for the writes and reads that wait for one.
  void retry();
  /// The state has moved.
  void applied() { forwards_.applied(context_.machine.queues()); }
  /// This member no longer leads. For that long it still takes forwarded writes, and passes them on.
  void stop_leading(coro::duration passes_on_for);
  /// Whether this former leader passes writes on to a successor that it can reach.
  [[nodiscard]] bool has_successor() const {
    return passes_on() && reachable_leader(context_.soft, context_.outside.transport);
  }

  void stream_began(node_id peer) { replies_.stream_began(peer); }
  void stream_lost(node_id peer) { forwards_.peer_lost(peer); }
  void take(node_id from, wire::forward_request m);
  void take(node_id from, wire::forward_reply m);
  [[nodiscard]] std::size_t reserved_bytes() const { return replies_.reserved_bytes(); }

 private:
  [[nodiscard]] bool passes_on() const { return context_.loop.now() < passes_on_until_; }
  void refuse_next(const std::string& why) { context_.sinks.failed(path_.remove().to, request_errc::refused, why); }

  const raft_context context_;
  feature_levels& levels_;
  forward_replies replies_;
  forwarder forwards_;
  write_path path_;
  coro::time_point passes_on_until_;
};

} // namespace quorumd::node
