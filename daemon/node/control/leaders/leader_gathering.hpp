#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "wire/peer_sender.hpp"

#include <cstdint>
#include <vector>

namespace quorumd::node {

/// Extends an operator's leadership transfer to all groups. For a minute, every member hands its further groups to the
/// leader of group 1, so the operator can stop any other member. Belongs to the first group's loop.
class leader_gathering {
 public:
  /// The id of the status query that announces a gathering.
  static constexpr std::uint64_t announcement = (std::uint64_t{1} << 62U) + 1;

  leader_gathering(const coro::loop& l, group_board& board, const peer_map& peers, wire::peer_sender& transport)
      : loop_(l)
      , board_(board)
      , peers_(peers)
      , transport_(transport) {}

  /// Returns the receiver for the transfer of group 1. After a success, it announces a gathering, and holds the answer
  /// until the groups have followed. A group that cannot follow only delays the answer.
  [[nodiscard]] member_receiver after_transfer(coro::time_point deadline, member_receiver done);
  /// Begins the minute at this member.
  void begin();

  /// Called a few times a second.
  void maintain();
  /// Whether an answer is held.
  [[nodiscard]] bool asked() const { return !held_.empty(); }
  /// Sends every answer: the node stops.
  void end();

 private:
  struct held_answer {
    member_receiver done;
    member_answer answer;
    coro::time_point until;
  };

  const coro::loop& loop_;
  group_board& board_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  coro::time_point ends_;
  std::vector<held_answer> held_;
};

} // namespace quorumd::node
