#pragma once

#include "tests/sim/plan.hpp"

namespace quorumd::sim {

/// Draws the protocol, the larger features and the lasting fault, each on its own. Each one raises the limits of the
/// plan under which it could not work.
void draw_axes(plan& o, const seeds::of_plan& root);
/// Some values have up to a MiB.
void become_large(plan& o, prng p);

} // namespace quorumd::sim
