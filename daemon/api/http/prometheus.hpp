#pragma once

#include "daemon/protocol/metrics.hpp"

#include <cstdint>
#include <string>

namespace quorumd::api {

/// The node's measurements in Prometheus' text format. Distributions are histograms of seconds, bytes or counts since
/// the node's start. Single values are gauges, or counters if they only grow.
[[nodiscard]] std::string prometheus_text(const client::metrics_reply& m);
/// Nanoseconds as a number of seconds in that format.
[[nodiscard]] std::string prometheus_seconds(std::uint64_t ns);

} // namespace quorumd::api
