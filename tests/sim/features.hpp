#pragma once

#include "tests/sim/fault_script.hpp"
#include "tests/sim/plan.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::sim {

/// The names of a plan's features, for people.
[[nodiscard]] std::string features_of(const plan& p);

/// Names a word of the list that is no feature; empty if all are. Commas separate them.
[[nodiscard]] std::string check_features(std::string_view list);
/// The first seed from this one on whose plan has all these features; nothing if no plan seems to have them.
[[nodiscard]] std::optional<std::uint64_t> seed_with(std::string_view list, std::uint64_t from);

/// Whether a plan with the features `needs` always has those of `list` too, judged by some seeds.
[[nodiscard]] bool implies(std::string_view needs, std::string_view list);

/// One bit for each fault_kind, lasting_fault and operator_act.
using fault_set = std::uint64_t;
inline constexpr std::size_t first_act_bit = fault_names.size() + lasting_names.size() - 1;
[[nodiscard]] constexpr fault_set bit_of(fault_kind k) {
  return fault_set{1} << static_cast<std::size_t>(k);
}
[[nodiscard]] constexpr fault_set bit_of(operator_act a) {
  return fault_set{1} << (first_act_bit + static_cast<std::size_t>(a) - 1);
}
[[nodiscard]] constexpr fault_set bit_of(lasting_fault f) {
  return fault_set{1} << (fault_names.size() + static_cast<std::size_t>(f) - 1);
}

/// Counts the runs in which each feature met each fault.
class pair_table {
 public:
  void add(const plan& p, fault_set met);
  [[nodiscard]] std::string text() const;
  /// The pairs that a seed can draw, but no run has met.
  [[nodiscard]] std::vector<std::string> missing() const;

 private:
  [[nodiscard]] std::uint64_t runs(std::size_t feature, std::size_t fault) const;

  std::map<std::pair<std::size_t, std::size_t>, std::uint64_t> runs_;
};

} // namespace quorumd::sim
