#pragma once

#include "daemon/kv/store.hpp"
#include "daemon/node/members/node_observer.hpp"
#include "daemon/node/requests/proposer.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/upkeep/feature_levels.hpp"

#include <cstdint>
#include <optional>

namespace quorumd::node {

/// The settings that all members share. The first leader proposes those of its configuration; later only commands
/// change them. If they are `enforced`, every new leader proposes its own. Belongs to the group's loop.
class cluster_settings {
 public:
  cluster_settings(const kv::settings& initial, const applier& state, feature_levels& levels, proposer& log,
                   node::observer& observer, bool enforced = false)
      : initial_(initial)
      , enforced_(enforced)
      , state_(state)
      , levels_(levels)
      , log_(log)
      , observer_(observer) {}

  /// Tells the observer when the settings have changed; called a few times a second.
  void keep_house();
  /// As the leader of that term: proposes the settings if they are due.
  void begin(term leads_in, std::uint64_t tick);

 private:
  const kv::settings initial_;
  const bool enforced_;
  const applier& state_;
  feature_levels& levels_;
  proposer& log_;
  node::observer& observer_;
  std::optional<kv::settings> told_;
  std::optional<term> proposed_in_;
};

} // namespace quorumd::node
