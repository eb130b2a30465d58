#pragma once

#include "tests/sim/hotstuff/liar_context.hpp"

namespace quorumd::sim {

/// A batch that would count next by the driver's book, with a lie from the repertoire. Null if none was drawn.
[[nodiscard]] hotstuff::batch_ref forge_batch(liar_context& c, const node::core_driver& driver);

} // namespace quorumd::sim
