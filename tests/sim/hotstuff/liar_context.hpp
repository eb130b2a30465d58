#pragma once

#include "tests/sim/hotstuff/tapped_network.hpp"
#include "tests/sim/hotstuff/vote_checker.hpp"

#include <array>
#include <bitset>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::sim {

enum class lie : std::uint8_t {
  equivocate,
  censor,
  withhold,
  replay,
  false_clock,
  foreign_origin,
  forbidden_command, ///< voters must refuse it
  trespass,          ///< voters accept it, and the store must refuse it
  false_snapshot,
  false_state,
  false_greeting,
  raft_message,
  garbage,
  withhold_batches, ///< some members get none of its batches
  false_receipt,
  false_annex, ///< pledges, endorsements, and requests for epochs and signatures
};
inline constexpr std::array<std::string_view, 16> lie_names{
    "equivocate",        "censor",           "withhold",       "replay",      "false-clock",    "foreign-origin",
    "forbidden-command", "trespass",         "false-snapshot", "false-state", "false-greeting", "raft-message",
    "garbage",           "withhold-batches", "false-receipt",  "false-annex"};

/// No put with this value may take effect.
inline constexpr std::string_view forged_value = "forged";

/// The liar lends this to its parts.
struct liar_context {
  machine& host; ///< a real node, which keeps the liar's view of the chain
  vote_checker& votes;
  tapped_network& network;
  prng random;
  std::bitset<lie_names.size()> repertoire{};
  scheduler& clock = host.owner.clock();
  const hotstuff_plan& plan = *host.owner.the_plan().charter;
  const member_plan& self = plan.on(host.id);

  [[nodiscard]] const kv::store& store() const { return host.proc->the_node().the_keyspace().store(); }
  /// Whether the liar tells this lie now.
  [[nodiscard]] bool tells(lie l, std::uint64_t per_mille = 1000) {
    return repertoire[static_cast<std::size_t>(l)] && random.per_mille(per_mille);
  }
  template <class List>
  [[nodiscard]] const auto& one_of(const List& all) {
    return all[random.below(all.size())];
  }
  [[nodiscard]] const member_plan& victim() {
    for (;;)
      if (const member_plan& m = one_of(plan.members); !m.lies) return m;
  }
  void send(node_id to, std::span<const std::byte> message) { network.send(to, wire::hotstuff_message{{{}, message}}); }
  /// Sends it to each member by that chance.
  void spread(std::span<const std::byte> message, std::uint64_t per_mille = 1000) {
    for (const member_plan& m : plan.members)
      if (random.per_mille(per_mille)) send(m.id(), message);
  }
};

} // namespace quorumd::sim
