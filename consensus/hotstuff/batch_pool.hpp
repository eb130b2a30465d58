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
///
/// A lane's run is the batches that follow its head without a gap. Its first bytes are light: a leader proposes them at
/// once. The other batches are heavy, and wait until they have spread.
class batch_pool {
 public:
  static constexpr std::size_t lane_bytes_max = std::size_t{8} * 1024 * 1024;

  struct run {
    node_id origin;
    std::uint64_t counted = 0; ///< the head's sequence number
    std::vector<batch_ref> batches{};
    std::size_t light = 0; ///< the first so many
  };
  /// How far a run's heavy batches have spread.
  struct rating {
    std::uint64_t with_quorum = 0; ///< a sequence number
    std::uint64_t ready = 0;       ///< the same
    millis owed_since = never;     ///< a heavy first batch has no timer before then
  };

  /// Adds the origin's lane, or moves its head. Drops the batches that cannot count any more. Each batch that has
  /// counted moves the timer by `credit`, and at least to the arrival of the next one.
  void advance(node_id origin, const origin_head& head, millis now, millis credit);
  /// Drops the lanes of all other origins. Each run has `light_bytes` from now on.
  void begin_epoch(const std::vector<node_id>& origins, std::size_t light_bytes, millis now);
  void rate(node_id origin, const rating& r) { lanes_.at(origin).rated = r; }
  [[nodiscard]] std::size_t light_bytes() const { return light_bytes_; }

  /// Whether add() would keep the batch. Nothing replaces a light batch, and nothing keeps out one that another member
  /// passes on. So an origin cannot make the leader refuse what the others wait for. The origin may replace any other
  /// batch that no quorum holds, because a restart loses its batches.
  [[nodiscard]] bool wants(const batch& b, bool from_origin) const;
  /// The origin's next batch always has room.
  void add(batch_ref b, millis now);
  /// Whether the pool holds these very bytes, so that they need no check.
  [[nodiscard]] bool holds(const batch& b) const;
  /// The batch with this name; null if the pool lacks it.
  [[nodiscard]] batch_ref find(const batch& name) const;

  /// The batches for a block after `uncommitted`. The origins take turns, beginning with the one that has waited
  /// longest.
  [[nodiscard]] std::vector<batch_ref> select(std::span<const block_ref> uncommitted) const;
  [[nodiscard]] run run_of(node_id origin) const;
  [[nodiscard]] std::uint64_t counted_of(node_id origin) const;

  /// Since when the origin's next batch waits; `never` if there is none.
  [[nodiscard]] millis waits_since(node_id origin) const;
  /// The earliest such time of all other origins.
  [[nodiscard]] millis others_wait_since(node_id except) const;
  void restart_timers(millis now);
  /// The origin's light batches that this member has not passed on. The leader must get a batch before its timer
  /// may depose it.
  [[nodiscard]] std::vector<batch_ref> take_unpassed(node_id origin);
  /// When the first of them came; `never` if there is none.
  [[nodiscard]] millis unpassed_since(node_id origin) const;
  void pass_again();

 private:
  struct waiting {
    batch_ref batch;
    millis came{}; ///< or became light
    bool is_light = false;
    bool passed = false;
  };
  struct lane {
    origin_head head;
    std::map<std::uint64_t, waiting> held; ///< by sequence number
    millis since = never;
    rating rated;

    void find_light(std::size_t room, millis now);
    [[nodiscard]] millis waits_since() const;
    /// The last of the batches that follow the head without a gap.
    [[nodiscard]] origin_head run_end() const;
  };

  [[nodiscard]] bool replaces(const lane& l, const batch& b, bool from_origin) const;

  std::map<node_id, lane> lanes_;
  std::size_t light_bytes_ = SIZE_MAX;
};

} // namespace quorumd::hotstuff
