#pragma once

#include "coro/clock.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Decides on which members a quorum can count, from their status rows. A certificate cannot tell that, because it has
/// only the fastest votes. A row counts only against its sender, so a Byzantine member cannot discredit another one.
class health_board {
 public:
  /// A member may lag, or leave questions open, for less than `limit`.
  explicit health_board(coro::duration limit)
      : limit_(limit) {}

  /// This member's own progress, a few times a second.
  void applied(log_index index, coro::time_point now);
  void heard(node_id from, const client::status_row& row);
  /// A round of questions has ended without this member's answer.
  void missed(node_id id, coro::time_point now);
  /// A round has ended with it.
  void was_in_time(node_id id);
  /// Only for members that have left. A new stream proves nothing: a member that reads no message still connects.
  void forget_if(const auto& is_gone) {
    std::erase_if(words_, [&](const auto& w) { return is_gone(w.first); });
  }

  /// Sets `state` and `cut_from` of the connected seats.
  void judge(std::span<client::seat_row> seats, const client::status_row& own, coro::time_point now) const;

 private:
  struct word {
    client::voter_state state = client::voter_state::sound;
    std::vector<node_id> unreached;
    std::optional<coro::time_point> missed_since;
    bool was_prompt = false; ///< its last answer came within its round. Over a long distance, none does
  };

  [[nodiscard]] std::vector<const client::seat_row*> cut_off_from(const client::seat_row& s,
                                                                  std::span<const client::seat_row> seats) const;
  void mark_cuts(std::span<client::seat_row> seats) const;

  const coro::duration limit_;
  std::map<node_id, word> words_;
  std::deque<std::pair<coro::time_point, log_index>> recent_; ///< this member's progress within the limit
  log_index expected_;                                        ///< its progress before that
};

} // namespace quorumd::node
