#pragma once

#include <cstdint>

namespace quorumd::hotstuff::model {

/// Members behind uplinks of 5 Mbit/s write large batches, while others write small ones. One member may withhold,
/// fork, hang, or lie in its receipts. Throws a violation if a small write waits for the large ones, if a correct
/// leader is deposed, or if the large batches cost too many bytes.
void play_behind_uplinks(std::uint64_t seed);

} // namespace quorumd::hotstuff::model
