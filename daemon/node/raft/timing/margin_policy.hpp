#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quorumd::node {

using micros = std::chrono::microseconds;

/// The recent past of a line.
struct line_features {
  micros largest{};               ///< the largest lateness of the last ten minutes
  micros percentile{};            ///< the 99.9th percentile of the last day
  micros yesterday{};             ///< the largest lateness at this hour of the day, a day ago
  std::uint32_t late_minutes = 0; ///< the last ten minutes in which the lateness reached half of basis()

  /// The lateness that the patience must cover.
  [[nodiscard]] micros basis() const { return std::max(largest, percentile); }
};

/// Chooses k in `patience = promise + k × basis`. The bounds of the patience hold whatever it chooses.
class margin_policy {
 public:
  virtual ~margin_policy() = default;
  /// k in tenths.
  [[nodiscard]] virtual std::uint32_t margin(const line_features& line) const = 0;
};

/// A k for each kind of line. It never changes.
class margin_table final : public margin_policy {
 public:
  static constexpr std::size_t cells = 16;
  using values = std::array<std::uint8_t, cells>;

  explicit margin_table(const values& tenths)
      : tenths_(tenths) {}
  [[nodiscard]] std::uint32_t margin(const line_features& line) const override { return tenths_[cell_of(line)]; }
  /// Four levels of lateness. Each has lines that are late rarely or often, and hours that were worse yesterday or not.
  [[nodiscard]] static std::size_t cell_of(const line_features& line);
  /// The same k for every line.
  [[nodiscard]] static values filled(std::uint8_t tenths);

 private:
  values tenths_;
};

/// The k of constant_margin(), in tenths.
inline constexpr std::uint8_t constant_margin_tenths = 20;
[[nodiscard]] const margin_policy& constant_margin();
/// The table of `./dev timing train`.
[[nodiscard]] const margin_policy& learned_margin();

} // namespace quorumd::node
