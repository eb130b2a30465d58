#pragma once

#include "consensus/hotstuff/blocks.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

namespace quorumd::hotstuff {

/// The verified batches that have not counted yet, in one lane for each origin. A lane's timer runs while the lane
/// holds the origin's next batch. Only progress of that origin moves it, so a leader cannot hide censorship behind
/// other commits. It moves only a little for a batch that was here already, so a leader cannot let batches trickle.
class batch_pool {
 public:
  static constexpr std::uint64_t window = 64; ///< sequence numbers after the origin's head
  static constexpr std::size_t lane_bytes_max = std::size_t{8} * 1024 * 1024;

  /// Adds the origin's lane, or moves its head. Drops the batches that cannot count any more. Each batch that has
  /// counted moves the timer by `credit`, and at least to the arrival of the next one.
  void advance(node_id origin, const origin_head& head, millis now, millis credit);
  /// Drops the lanes of all other origins.
  void keep_only(const std::vector<node_id>& origins);

  /// Whether add() would keep the batch. Nothing replaces a batch of the run that follows the head, and nothing keeps
  /// out a batch that continues it. So an origin cannot make the leader refuse what the others wait for. Only the
  /// origin may replace a batch beyond the run.
  [[nodiscard]] bool wants(const batch& b, bool from_origin) const;
  /// The origin's next batch always has room.
  void add(batch_ref b, millis now);
  /// Whether the pool holds these very bytes, so that they need no check.
  [[nodiscard]] bool holds(const batch& b) const;

  /// The batches for a block after `uncommitted`. The origins take turns, beginning with the one that has waited
  /// longest.
  [[nodiscard]] std::vector<batch_ref> select(std::span<const block_ref> uncommitted) const;
  [[nodiscard]] std::vector<batch_ref> all_of(node_id origin) const;

  /// Since when the origin's next batch waits; `never` if there is none.
  [[nodiscard]] millis waits_since(node_id origin) const;
  /// The earliest such time of all other origins.
  [[nodiscard]] millis others_wait_since(node_id except) const;
  void restart_timers(millis now);
  /// The batches of the origin's run that this member has not passed on. The leader must get a batch before its timer
  /// may depose it.
  [[nodiscard]] std::vector<batch_ref> take_unpassed(node_id origin);
  /// When the first of them came; `never` if there is none.
  [[nodiscard]] millis unpassed_since(node_id origin) const;
  void pass_again();

 private:
  struct waiting {
    batch_ref batch;
    millis came{};
    bool passed = false;
  };
  struct lane {
    origin_head head;
    std::map<std::uint64_t, waiting> held; ///< by sequence number
    millis since = never;

    void start_timer(millis now);
    /// The last of the batches that follow the head without a gap.
    [[nodiscard]] origin_head run_end() const;
  };

  std::map<node_id, lane> lanes_;
};

} // namespace quorumd::hotstuff
