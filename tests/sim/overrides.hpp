#pragma once

#include "tests/sim/fault_script.hpp"
#include "tests/sim/plan.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace quorumd::sim {

/// Everything that a run can leave out besides the kinds of faults.
inline constexpr auto other_things = std::to_array<std::string_view>(
    {"flips", "sessions", "leases", "watches", "port", "edits", "etcd", "keyspaces", "backups", "lasting", "users",
     "links", "quota", "locks", "maintenance", "archives", "routes", "standby", "operator"});
/// Parts of a plan that can have their defaults.
inline constexpr std::array<std::string_view, 9> plan_parts{"costs",     "network", "lines",     "workers", "log",
                                                            "consensus", "node",    "snapshots", "streams"};

/// The differences between a run and the one of its seed alone. They allow a smaller run with the same failure. With
/// any difference, the faults are those of the seed's own run, at the same moments.
struct overrides {
  left_out without;
  std::set<std::string_view> without_others; ///< names from other_things
  std::set<std::string_view> plain;          ///< names from plan_parts
  std::optional<std::uint64_t> clients;      ///< at least 1
  std::optional<std::uint64_t> nodes;        ///< 1 to 7
  std::optional<std::chrono::milliseconds> trouble;

  [[nodiscard]] bool any() const;
  void apply(plan& p) const;
  /// The options for the command line, each after a space. Empty without differences.
  [[nodiscard]] std::string text() const;
  /// Reads an option by its name without dashes, and its value. Returns an error that names the wrong part, an empty
  /// text on success, or nothing if the option does not belong here.
  [[nodiscard]] std::optional<std::string> take(std::string_view option, std::string_view value);
};

/// Writes numbers and ranges like "1-4,7".
[[nodiscard]] std::string text_of(const std::set<std::uint64_t>& numbers);

} // namespace quorumd::sim
