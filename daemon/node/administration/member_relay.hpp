#pragma once

#include "coro/clock.hpp"
#include "daemon/client/members.hpp"
#include "daemon/node/administration/member_admin.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <map>

namespace quorumd::node {

/// Passes changes of the members on to the leader, over the peer stream, and returns its answers. Each change is sent
/// once. Belongs to the group's loop.
class member_relay {
 public:
  member_relay(group_id group, wire::peer_sender& transport, std::uint64_t first_id)
      : group_(group)
      , transport_(transport)
      , next_id_(first_id) {}

  /// Asks the leader, which has feature_relayed_changes. The answer comes from the leader, when its stream breaks, or
  /// at the deadline.
  void ask(node_id leader, const client::member_change& c, coro::time_point now, coro::time_point deadline,
           member_admin::receiver done);
  void answered(node_id from, const wire::relay_reply& m);
  using changer = std::function<void(const client::member_change&, coro::time_point deadline, member_admin::receiver)>;
  /// Another member passes a change on to this one.
  void carry_out(node_id from, const wire::relay_request& m, coro::time_point now, const changer& change);
  void broken(node_id leader);
  void expire(coro::time_point now);
  /// Whether a request waits for its answer.
  [[nodiscard]] bool asked() const { return !waiting_.empty(); }
  /// Answers every request: the node stops.
  void end();

  static constexpr std::size_t waiting_max = 64;

 private:
  struct question {
    node_id leader;
    coro::time_point deadline;
    member_admin::receiver done;
  };
  template <class Over>
  void fail_if(Over over, const char* why);

  const group_id group_;
  wire::peer_sender& transport_;
  std::uint64_t next_id_;
  std::map<std::uint64_t, question> waiting_;
};

/// The change in the message; nothing if the message has another content.
[[nodiscard]] std::optional<client::member_change> relayed_change(const wire::relay_request& m);
[[nodiscard]] wire::relay_reply relayed_answer(std::uint64_t id, const member_answer& a);

} // namespace quorumd::node
