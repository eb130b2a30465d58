#pragma once

#include "consensus/raft/core.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "wire/peer_message.hpp"
#include "wire/peer_sender.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {

/// The write that another member forwarded to this leader; nothing if its command is invalid.
[[nodiscard]] std::optional<write_request> forwarded_write(wire::forward_request m, const reply_to& to,
                                                           coro::time_point now);

/// Answers writes that other members forwarded to this leader, over the stream that they came by. If that stream has
/// ended, there is no answer: the member has told its client that the outcome is unknown. A large reply is promised
/// only while the stream has room for it. Belongs to the group's loop.
class forward_replies final : public reply_sink {
 public:
  forward_replies(wire::peer_sender& t, const raft::core& core, const apply_queues& state)
      : transport_(t)
      , core_(core)
      , state_(state) {}

  /// The stream from the member began.
  void stream_began(node_id peer) { ++streams_[peer].generation; }
  /// Where the answer of the member's request goes.
  [[nodiscard]] reply_to answer_to(node_id peer, std::uint64_t id);
  /// A leader answered this node with its state at that entry. A former leader forwards the writes that wait in its
  /// queue, and may pass their answers on before it has applied them. Such an answer must name the leader's entry.
  void leader_applied(log_index index, term of) { told_ = std::max(told_, std::pair(index, of)); }

  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to& to, const kv::result<kv::range_reply>& r) override;
  void failed(const reply_to& to, request_errc why, std::string_view detail) override;
  void flush() override;
  [[nodiscard]] bool has_room(const reply_to& to) const override;
  [[nodiscard]] bool gone(const reply_to& to) const override;
  [[nodiscard]] bool is_for_member() const override { return true; }
  void reserve(const reply_to& to) override;
  void unreserve(const reply_to& to) override;
  /// Bytes on all streams that are reserved for replies.
  [[nodiscard]] std::size_t reserved_bytes() const;

 private:
  struct stream {
    std::uint32_t slot = 0; ///< this member's place in peers_
    std::uint32_t generation = 0;
    std::size_t reserved_bytes = 0; ///< for replies to come
    std::size_t staged_bytes = 0;   ///< replies that leave with the turn
  };
  void queue(const reply_to& to, wire::forward_reply reply);

  wire::peer_sender& transport_;
  const raft::core& core_;
  const apply_queues& state_;
  std::pair<log_index, term> told_; ///< the newest entry that a leader's answer named
  chunk_arena arena_;
  std::map<node_id, stream> streams_;
  std::vector<node_id> peers_;
  std::vector<wire::peer_outgoing> outgoing_;
};

} // namespace quorumd::node
