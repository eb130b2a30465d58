#pragma once

#include "tests/model/hotstuff/bare_member.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

/// Twins (Bano et al., 2021): a faulty member is two correct copies with one key. The copies see different sides of a
/// partition, so they equivocate and forget.
namespace quorumd::hotstuff::model {

/// Each bit stands for a node: first the seats, then the second copies.
using node_set = std::uint32_t;

/// A round trip, or two after timeouts.
struct phase {
  node_set side = 0;       ///< these nodes reach only each other
  node_set muted = 0;      ///< these nodes hear, and are not heard
  node_set time_out = 0;   ///< their timers end at its beginning
  node_set power_cut = 0;  ///< they sync nothing, and restart at its end
  node_set heavy = 0;      ///< they sign larger batches
  bool ends_epoch = false; ///< the batches that are signed in it do that
};

/// The behaviour of the faulty members after the network has healed.
enum class aftermath : std::uint8_t { dead, silent, censoring, withholding };

struct scenario {
  toy_cluster cluster;
  std::vector<std::size_t> twins; ///< seats
  std::vector<phase> phases;
  aftermath then = aftermath::dead;
};

/// Throws a violation if the chain forks, or if a correct member's batch does not count within (faulty members + 2)
/// views after the network has healed.
void run(const scenario& s);

/// Four members and one twin: every seat for the twin, and every sequence of partitions with and without timeouts.
[[nodiscard]] std::uint64_t enumerated_count(std::size_t phases);
[[nodiscard]] scenario enumerated(std::size_t phases, std::uint64_t number);
/// Four to seven members with weights, and 8 to 16 phases.
[[nodiscard]] scenario drawn(std::uint64_t seed);

} // namespace quorumd::hotstuff::model
