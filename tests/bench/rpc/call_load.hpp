#pragma once

#include "metrics/histogram.hpp"
#include "tests/bench/rpc/processes.hpp"

#include <cstddef>
#include <functional>

namespace quorumd::bench {

struct call_load {
  std::size_t streams = 1;
  std::size_t calls_each = 1; ///< under way on each stream
  steady::duration length{};
};

/// Turns the cost, the number of calls and their latencies in nanoseconds into a table's figures.
using call_report = std::function<figures(const cost&, double calls, const metrics::histogram& latency)>;

/// The client of quorumd's way: one loop keeps calls under way on peer streams, and checks every answer.
[[noreturn]] void call_on_streams(client_side& side, call_load load, const call_report& report);

} // namespace quorumd::bench
