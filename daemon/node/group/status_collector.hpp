#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/node/group/clock_offsets.hpp"
#include "daemon/node/group/cluster_calendar.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace quorumd::node {

/// This member's part in the status table.
class status_source {
 public:
  virtual ~status_source() = default;

  /// The members that have a row.
  [[nodiscard]] virtual const roster& listed() const = 0;
  /// The row that the other members get.
  [[nodiscard]] virtual client::status_row own_row() const = 0;
};

/// Asks all members for their rows of the status table, and answers their questions. One round is open at a time, and
/// everybody who asks meanwhile shares the next one. The rounds also compare the clocks. Belongs to the group's loop.
class status_collector {
 public:
  struct seams {
    node_id self;
    group_id group;
    wire::peer_sender& transport;
    const status_source& source;
  };

  explicit status_collector(seams s)
      : seams_(s) {}

  /// The receiver gets the rows, sorted by name, when all members have answered or the round's time is up.
  void collect(coro::time_point now, status_receiver r);
  /// Begins a round at once if the cluster's time is unknown. It replaces an open round, which has asked only the
  /// members that were connected then.
  void learn_time(std::uint64_t own_ms, coro::time_point now);
  void asked_by(node_id from, const wire::status_query& m) const;
  void answered(coro::time_point now, node_id from, std::uint64_t question, wire::decoded<client::status_row> answer);
  void expire(coro::time_point now);
  /// Answers everybody with the rows so far.
  void end();
  [[nodiscard]] bool asked() const { return is_open_; }
  /// When the last round began.
  [[nodiscard]] coro::time_point asked_at() const { return open_.began; }
  /// How many milliseconds this member's wall clock is ahead of the members' median.
  [[nodiscard]] std::int64_t own_skew_ms(std::uint64_t calendar_ms, coro::time_point now) const {
    return clocks_.from_median(seams_.self, calendar_ms, now).at(seams_.self);
  }
  [[nodiscard]] calendar_bounds calendar(std::uint64_t own_ms, coro::time_point now) const;
  /// Whether it was disputed at the end of the last round.
  [[nodiscard]] bool is_time_disputed() const { return is_time_disputed_; }

 private:
  struct collection {
    std::uint64_t id = 0;
    coro::time_point began;
    std::uint64_t calendar_ms = 0; ///< at that moment
    coro::time_point deadline;
    std::vector<client::status_row> rows;
    std::size_t missing = 0;
  };
  struct last_answer {
    coro::duration took{};
    coro::time_point at;
  };

  [[nodiscard]] std::chrono::milliseconds answer_timeout() const;
  void begin(coro::time_point now);
  void finish(coro::time_point now);

  const seams seams_;
  clock_offsets clocks_;
  std::map<node_id, last_answer> answers_;               ///< only from connected members
  std::map<std::uint64_t, coro::time_point> beginnings_; ///< when the last rounds began, by their ids
  cluster_calendar calendar_;
  std::uint64_t calendar_round_ = 0;      ///< the id of the round whose answers it takes
  coro::time_point calendar_waits_until_; ///< for that round, if the time is unknown
  collection open_;
  bool is_time_disputed_ = false;
  bool is_open_ = false;
  std::vector<status_receiver> asking_;  ///< for the open round
  std::vector<status_receiver> waiting_; ///< for the next one
  std::uint64_t next_id_ = wire::first_id_of(seams_.group) + 1;
};

} // namespace quorumd::node
