#include "daemon/node/upkeep/feature_levels.hpp"

#include "consensus/raft/quorum.hpp"

namespace quorumd::node {
namespace {
constexpr std::uint64_t meeting_ticks = 200; // that a new leader waits for the streams to the other members
} // namespace

feature_levels::objection feature_levels::objection_to(std::uint16_t level) const {
  const bool users = level >= kv::auth_level;
  const bool age = level >= kv::age_level;
  const bool leases = level >= kv::lease_level;
  const std::uint64_t feature = users    ? wire::feature_auth
                                : age    ? wire::feature_history_age
                                : leases ? wire::feature_leases
                                         : wire::feature_sessions;
  const std::string what = users ? "users and permissions" : age ? "history.keep_for" : leases ? "leases" : "sessions";
  for (const auto& [id, record] : seams_.members.in_force().records) {
    if (id == seams_.self || !raft::is_member(seams_.core.members(), id)) continue;
    const auto p = seams_.peers.find(id);
    if (p == seams_.peers.end() || !p->second.incarnation)
      return {record.name + " was not met yet, and may run a version that knows no " + what +
                  ": start it, or remove it",
              true};
    if ((p->second.features & feature) == 0)
      return {record.name + " runs a version that knows no " + what + ": upgrade it first", false};
  }
  return {};
}

std::string feature_levels::raise(std::uint16_t level, std::uint64_t tick) {
  const bool proposed = proposed_in_ == seams_.soft.term && proposed_ >= level;
  if (proposed || !is_known()) return {};
  const objection why = objection_to(level);
  if (why.unmet && tick - led_since_ < meeting_ticks) return {}; // it may be about to connect
  if (!why.text.empty()) return why.text;
  if (seams_.log.propose(kv::command(kv::raise_level{level}))) {
    proposed_in_ = seams_.soft.term;
    proposed_ = level;
  }
  return {};
}

} // namespace quorumd::node
