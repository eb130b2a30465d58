#pragma once

#include "daemon/kv/store.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/state/applier.hpp"

#include <cstdint>
#include <optional>

namespace quorumd::node {

/// The settings that follow from a member's memory limit. No operator chose them, so they never lower stored ones.
struct derived_settings {
  bool quota = false;
  bool history = false;
};

/// The settings that all members share. The first leader proposes those of its configuration; later only commands
/// change them. If they are `enforced`, every new leader proposes its own. Belongs to the group's loop.
class cluster_settings {
 public:
  cluster_settings(const kv::settings& initial, const applier& state, group_log& log, node::observer& observer,
                   bool enforced = false, derived_settings derived = {})
      : initial_(initial)
      , enforced_(enforced)
      , derived_(derived)
      , state_(state)
      , log_(log)
      , observer_(observer) {}

  /// Tells the observer when the settings have changed; called a few times a second.
  void maintain();
  /// As the leader of that term: proposes the settings if they are due.
  void begin(term leads_in);
  [[nodiscard]] bool are_due(term leads_in) const;

 private:
  [[nodiscard]] std::uint64_t quota_bytes() const;
  [[nodiscard]] std::uint64_t history_bytes() const;

  const kv::settings initial_;
  const bool enforced_;
  const derived_settings derived_;
  const applier& state_;
  group_log& log_;
  node::observer& observer_;
  std::optional<kv::settings> told_;
  std::optional<term> proposed_in_;
};

} // namespace quorumd::node
