#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"
#include "tests/sim/prng.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace quorumd::sim {

/// The faults that can happen in a run.
enum class fault_kind : std::uint8_t {
  crash,
  crash_within_write,
  crash_all,
  stop,
  partition,
  one_way,
  cut,
  pause,
  slow_disk,
  full_disk,
  failing_sync,
  slow_candidate,  ///< the disk of a node that campaigns or has just won
  crash_candidate, ///< a node that has just campaigned or won
  split,           ///< separates the remaining members from those that a change of members concerns
  change,          ///< changes the members, loses a disk, or hands over leadership
  line,            ///< between a client and the nodes
  garble,          ///< flips a bit between two nodes
  clock,           ///< a node's clock stops for a while or jumps
  hold,            ///< pauses one thread of a node
  count,
};

inline constexpr std::array<std::string_view, static_cast<std::size_t>(fault_kind::count)> fault_names{
    "crash",
    "crash-within-write",
    "crash-all",
    "stop",
    "partition",
    "one-way",
    "cut",
    "pause",
    "slow-disk",
    "full-disk",
    "failing-sync",
    "slow-candidate",
    "crash-candidate",
    "split",
    "change",
    "line",
    "garble",
    "clock",
    "hold"};
[[nodiscard]] constexpr std::string_view name_of(fault_kind k) {
  return fault_names[static_cast<std::size_t>(k)];
}

/// A fault that can be repeated, because it has its own random state.
struct fault {
  std::uint64_t number = 0; ///< from 1, in the order of the faults; 0: a turn, which cannot be left out
  fault_kind kind = fault_kind::crash;
  coro::time_point due;
  prng random{0};
  node_id who;                  ///< for faults that concern a candidate
  std::uint64_t staying = 0;    ///< for a split: bit n for member n
  std::uint64_t first_host = 1; ///< names its cluster
};
static_assert(std::is_trivially_copyable_v<fault>, "it is written to another process as it is");

/// The parts that a repeated run leaves out.
struct left_out {
  std::set<fault_kind> kinds;
  std::set<std::uint64_t> numbers;
};

/// The faults of a run. New faults are numbered and reported. A repeated run has the faults of an earlier run at the
/// same moments, and leaving some out does not move the others.
class fault_script {
 public:
  using listener = std::function<void(const fault&)>;

  /// Draws new faults. The listener learns of each fault before it happens.
  explicit fault_script(listener l = {})
      : listener_(std::move(l)) {}
  fault_script(std::vector<fault> earlier, left_out without)
      : repeated_(std::move(earlier))
      , without_(std::move(without)) {}

  /// Whether this run repeats the faults of an earlier one.
  [[nodiscard]] bool repeats() const { return repeated_.has_value(); }
  /// The faults of the earlier run, in order. They do not change.
  [[nodiscard]] const std::vector<fault>& earlier() const { return *repeated_; }
  /// Numbers and reports a new fault.
  fault drawn(fault f) {
    f.number = ++numbered_;
    kinds_ |= std::uint32_t{1} << static_cast<unsigned>(f.kind);
    if (listener_) listener_(f);
    return f;
  }
  /// Reports a moment when time was stopped without a fault.
  fault turn(fault f) const {
    if (listener_) listener_(f);
    return f;
  }
  /// One bit for each fault_kind that was drawn.
  [[nodiscard]] std::uint32_t kinds() const { return kinds_; }
  [[nodiscard]] bool leaves_out(const fault& f) const {
    return without_.kinds.contains(f.kind) || without_.numbers.contains(f.number);
  }

 private:
  listener listener_;
  std::optional<std::vector<fault>> repeated_;
  left_out without_;
  std::uint64_t numbered_ = 0;
  std::uint32_t kinds_ = 0;
};

} // namespace quorumd::sim
