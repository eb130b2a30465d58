#pragma once

#include <cstdint>
#include <string>

namespace quorumd::sim {

/// One run of a HotStuff cluster with a liar and random faults. Returns the first complaint; empty if there is none.
[[nodiscard]] std::string run_hotstuff(std::uint64_t seed, bool print);

} // namespace quorumd::sim
