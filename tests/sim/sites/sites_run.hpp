#pragma once

#include <cstdint>
#include <string>

namespace quorumd::sim {

/// A minute of random faults in a sites_world, after which all copies must converge, become good, and come to rest.
/// Returns the complaint, or an empty text.
[[nodiscard]] std::string run_sites(std::uint64_t seed, bool print);

} // namespace quorumd::sim
