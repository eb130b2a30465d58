#pragma once

#include "tests/sim/prng.hpp"

#include <cstddef>
#include <string>

namespace quorumd::sim {

/// Appends random letters, which neither packing nor compression makes much smaller.
void pad_randomly(std::string& value, std::size_t bytes, prng p);

/// Appends the text of one of a few families, with some letters changed, added or left out. So a store packs most of
/// these values, and changes its bases now and then.
void pad_similarly(std::string& value, std::size_t bytes, prng p);

} // namespace quorumd::sim
