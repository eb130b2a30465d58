#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/protocol/fields.hpp"
#include "metrics/histogram.hpp"

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

namespace quorumd::client {

// Limits of a reply. Anything beyond them is omitted.
inline constexpr std::size_t distributions_max = 192;
inline constexpr std::size_t readings_max = 512;
inline constexpr std::size_t named_members_max = 128;
inline constexpr std::size_t metric_name_max = 128;

/// A histogram on the wire.
struct used_buckets {
  std::uint64_t sum = 0;
  std::uint64_t max = 0;
  std::uint16_t first = 0;
  std::vector<std::uint64_t> counts{};

  [[nodiscard]] static used_buckets to_wire(const metrics::histogram& h) {
    const metrics::histogram::extent used = h.used();
    return {h.sum(), h.max(), static_cast<std::uint16_t>(used.first), {used.counts.begin(), used.counts.end()}};
  }
  [[nodiscard]] static metrics::histogram from_wire(const used_buckets& b) {
    if (b.first + b.counts.size() > metrics::histogram::bucket_count)
      throw std::out_of_range("a distribution has more buckets than there are");
    metrics::histogram h;
    for (std::size_t i = 0; i < b.counts.size(); ++i) h.add_bucket(b.first + i, b.counts[i]);
    h.add_totals(b.sum, b.max);
    return h;
  }
};

void fields(auto& f, is<used_buckets> auto& m) {
  f("sum", m.sum);
  f("max", m.max);
  f("firstBucket", m.first);
  f("buckets", m.counts, at_most(metrics::histogram::bucket_count));
}

enum class metric_unit : std::uint8_t { nanoseconds = 0, count = 1, bytes = 2 };

/// The values of one measurement since the node's start.
struct distribution {
  std::string name; ///< such as put.commit; docs/reference/metrics.md lists them
  std::string of;   ///< the member or loop that it belongs to, if there are several; otherwise empty
  metric_unit unit = metric_unit::nanoseconds;
  metrics::histogram values;
};

void fields(auto& f, is<distribution> auto& m) {
  f("name", m.name, cut_to(metric_name_max));
  f("of", m.of, cut_to(metric_name_max));
  f("unit", m.unit, up_to{metric_unit::bytes});
  f.inlined(m.values, used_buckets());
}

/// The present value of a number.
struct reading {
  std::string name;
  std::string of;
  std::uint64_t value = 0;
};

void fields(auto& f, is<reading> auto& m) {
  f("name", m.name, cut_to(metric_name_max));
  f("of", m.of, cut_to(metric_name_max));
  f("value", m.value);
}

/// The name of a member that `of` refers to.
struct named_member {
  node_id id;
  std::string name;
};

void fields(auto& f, is<named_member> auto& m) {
  f("id", m.id);
  f("name", m.name, cut_to(metric_name_max));
}

/// The measurements of one node.
struct metrics_reply {
  std::string node; ///< the node's name
  std::chrono::milliseconds up{0};
  std::vector<distribution> distributions; ///< in the order for display
  std::vector<reading> readings;
  node_id id{};
  std::vector<named_member> members{}; ///< all members, including this node

  static constexpr const char* wire_name = "metrics";
};

void fields(auto& f, is<metrics_reply> auto& m) {
  f("node", m.node, cut_to(metric_name_max));
  f("upMs", m.up, clamped{std::chrono::milliseconds(0), std::chrono::milliseconds(number_max)});
  f("distributions", m.distributions, cut_to(distributions_max));
  f("readings", m.readings, cut_to(readings_max));
  f("id", m.id);
  f("members", m.members, cut_to(named_members_max));
}

} // namespace quorumd::client
