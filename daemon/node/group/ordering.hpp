#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/group/peer_event.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::node {

/// Agrees with the other members on the order of commands, and hands the committed ones to a state_machine. It fills
/// the places `leader` and `proposal` of the group's request_queues. Belongs to the group's loop.
class ordering : public group_log {
 public:
  /// Starts its tasks in the group's task group.
  virtual void start() = 0;
  /// Those tasks have ended.
  virtual void stopped() = 0;

  // --- a turn, in this order ---
  /// The messages of the other members are fetched. Returns the ticks that have ended since the last turn.
  [[nodiscard]] virtual std::uint32_t begin_turn() = 0;
  virtual void take(peer_event& e) = 0;
  /// Everything that came is taken. `asked`: clients sent requests.
  virtual void end_input(bool asked) = 0;
  /// Periodic work, every turn_clock::maintenance_ticks.
  virtual void maintain() = 0;
  /// Proposes or forwards the writes whose turn it is.
  virtual void propose_writes() = 0;
  /// Carries out the next decisions: messages, writes of the log, committed entries. False if there were none.
  [[nodiscard]] virtual bool proceed() = 0;
  /// No further decision is carried out in this turn.
  virtual void end_output() = 0;
  /// When a turn is due for the writes that wait: time_point() for at once, max() if something else must happen first.
  [[nodiscard]] virtual coro::time_point writes_due() = 0;
  /// The most ticks until the next turn.
  [[nodiscard]] virtual std::uint32_t idle_ticks() const = 0;

  // --- the end ---
  struct departure {
    bool done = false;      ///< the other members can go on without this one
    bool passes_on = false; ///< a successor takes the writes that wait, or may yet do so
  };
  /// Hands this member's duties over. Call it every tick until it is done.
  [[nodiscard]] virtual departure depart() = 0;
  /// Answers every request about the cluster that still waits.
  virtual void end() = 0;

  [[nodiscard]] virtual cluster_view& cluster() = 0;
  /// Bytes of the streams to other members that are set aside for answers.
  [[nodiscard]] virtual std::size_t reserved_bytes() const = 0;
};

} // namespace quorumd::node
