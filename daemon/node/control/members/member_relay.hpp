#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <variant>

namespace quorumd::node {

using relayed_request =
    std::variant<client::member_change, client::leader_transfer, client::join_request, client::metrics_request,
                 client::watchers_request, client::links_request, client::clients_request>;

/// Passes a client's request on to another member, over the peer stream, and returns its answer. Each request is sent
/// once. Belongs to the group's loop.
class member_relay {
 public:
  member_relay(group_id group, wire::peer_sender& transport, std::uint64_t first_id)
      : group_(group)
      , transport_(transport)
      , next_id_(first_id) {}

  /// Asks a connected member. The answer comes from that member, when its stream
  /// breaks, or at the deadline.
  void ask(node_id member, const relayed_request& r, coro::time_point now, coro::time_point deadline,
           relayed_receiver done);
  void answered(node_id from, const wire::relay_reply& m);
  /// Another member passes a request on to this one. Nothing: it is invalid, and has been answered. The views point
  /// into `m`.
  [[nodiscard]] std::optional<relayed_request> accept(node_id from, const wire::relay_request& m);
  [[nodiscard]] relayed_receiver answer_to(node_id from, const wire::relay_request& m);

  void broken(node_id member);
  void expire(coro::time_point now);
  /// Whether a request waits for its answer.
  [[nodiscard]] bool asked() const { return !waiting_.empty(); }
  /// Whether requests that need no right must stay out.
  [[nodiscard]] bool is_crowded() const { return waiting_.size() >= waiting_max / 2; }
  /// Answers every request: the node stops.
  void end();

  static constexpr std::size_t waiting_max = 64;

 private:
  struct question {
    node_id member;
    coro::time_point deadline;
    bool changes = false; ///< so its outcome is unknown without an answer
    relayed_receiver done;
  };
  template <class Over>
  void fail_if(Over over, const char* why);

  const group_id group_;
  wire::peer_sender& transport_;
  std::uint64_t next_id_;
  std::map<std::uint64_t, question> waiting_;
};

/// Adapters for requests that are answered with the members.
[[nodiscard]] relayed_receiver from_relay(member_receiver done);
[[nodiscard]] member_receiver to_relay(relayed_receiver done);

} // namespace quorumd::node
