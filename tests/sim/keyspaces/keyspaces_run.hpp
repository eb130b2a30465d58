#pragma once

#include <cstdint>
#include <string>

namespace quorumd::sim {

/// Runs a cluster with many keyspaces through random faults. Returns the first complaint; empty if there is none.
[[nodiscard]] std::string run_keyspaces(std::uint64_t seed, bool print);

} // namespace quorumd::sim
