#pragma once

#include "daemon/kv/version.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace quorumd::kv {

/// How much less memory values take than their sizes say. A figure is negative if bases have outlived most of their
/// users. It differs between members.
struct packing_savings {
  std::int64_t live_bytes = 0;    ///< it remains after the compaction of all history
  std::int64_t history_bytes = 0; ///< the rest

  [[nodiscard]] std::int64_t all_bytes() const { return live_bytes + history_bytes; }
  friend packing_savings operator+(packing_savings a, packing_savings b) {
    return {a.live_bytes + b.live_bytes, a.history_bytes + b.history_bytes};
  }
  friend packing_savings operator-(packing_savings a, packing_savings b) {
    return {a.live_bytes - b.live_bytes, a.history_bytes - b.history_bytes};
  }
  friend bool operator==(const packing_savings&, const packing_savings&) = default;
};

/// A figure from another machine is at most so far from 0.
inline constexpr std::int64_t saved_bytes_max = std::int64_t{1} << 44;

/// The memory of values that have so many bytes, if packing saves so many.
[[nodiscard]] constexpr std::uint64_t less_saved(std::uint64_t bytes, std::int64_t saved_bytes) {
  return std::cmp_less(bytes, saved_bytes) ? 0 : bytes - static_cast<std::uint64_t>(saved_bytes);
}

/// The memory of a packed version, without its base.
[[nodiscard]] inline std::size_t delta_memory_bytes(const version& v) {
  constexpr std::size_t link_bytes = 16;
  return v.delta().empty() ? 0 : v.delta().size() + link_bytes;
}

/// Sums the sizes of the values in a set of versions, and what packing saves in them and in the live ones. A base
/// counts once, while the set has any of its users. All users of a base must be in the same set.
class packing_meter {
 public:
  /// Call it before another version gets the same base.
  void add(const version& v) {
    value_bytes_ += v.size();
    if (is_packable(v.size())) saved_bytes_ += saved_by(v, v.uses().versions == 1);
  }
  /// Call it just before the version is destroyed.
  void remove(const version& v) {
    value_bytes_ -= v.size();
    if (is_packable(v.size())) saved_bytes_ -= saved_by(v, v.uses().versions == 1);
  }
  /// The version becomes the newest one of its key, or ceases to be that.
  void begin_life(const version& v) {
    if (is_packable(v.size())) saved_live_bytes_ += saved_by(v, ++v.uses().live_versions == 1);
  }
  void end_life(const version& v) {
    if (is_packable(v.size())) saved_live_bytes_ -= saved_by(v, v.uses().live_versions-- == 1);
  }
  /// For an outline, which has the figures without the versions.
  void assume(const packing_savings& s) {
    saved_live_bytes_ = s.live_bytes;
    saved_bytes_ = s.all_bytes();
  }

  [[nodiscard]] std::uint64_t value_bytes() const { return value_bytes_; }
  [[nodiscard]] std::int64_t saved_bytes() const { return saved_bytes_; }
  [[nodiscard]] std::int64_t saved_live_bytes() const { return saved_live_bytes_; }

 private:
  [[nodiscard]] static std::int64_t saved_by(const version& v, bool is_only_user) {
    const std::size_t memory_bytes = delta_memory_bytes(v) + (is_only_user ? v.base().size() : 0);
    return static_cast<std::int64_t>(v.size()) - static_cast<std::int64_t>(memory_bytes);
  }

  std::uint64_t value_bytes_ = 0;
  std::int64_t saved_bytes_ = 0;
  std::int64_t saved_live_bytes_ = 0;
};

} // namespace quorumd::kv
