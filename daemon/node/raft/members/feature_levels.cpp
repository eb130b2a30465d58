#include "daemon/node/raft/members/feature_levels.hpp"

#include "consensus/raft/quorum.hpp"

#include <utility>

namespace quorumd::node {
namespace {
constexpr std::uint64_t meeting_ticks = 200; // that a new leader waits for the streams to the other members

/// The feature that members need for the level, and its name.
std::pair<std::uint64_t, const char*> feature_of(std::uint16_t level) {
  static_assert(kv::level_max == kv::standby_level, "a new level needs a row here, and a feature of its own");
  if (level >= kv::standby_level) return {wire::feature_standby, "standbys"};
  if (level >= kv::keyspace_level) return {wire::feature_keyspaces, "keyspaces"};
  if (level >= kv::link_level) return {wire::feature_links, "links"};
  if (level >= kv::large_level) return {wire::feature_large_requests, "requests above 1.5 MiB or 128 operations"};
  if (level >= kv::auth_level) return {wire::feature_auth, "users and permissions"};
  if (level >= kv::age_level) return {wire::feature_history_age, "history.keep_for"};
  if (level >= kv::lease_level) return {wire::feature_leases, "leases"};
  return {wire::feature_sessions, "sessions"};
}

std::string must_upgrade(const std::string& member, const char* feature) {
  return member + " runs a version that knows no " + feature + ": upgrade it first";
}
} // namespace

std::uint64_t common_features(const kv::store& s) {
  // Each version has the features of the earlier ones, and those have the lower bits.
  const auto up_to = [](std::uint64_t newest) { return 2 * newest - 1; };
  if (s.standby().is_supported()) return up_to(wire::feature_standby);
  if (!s.is_lenient()) return up_to(wire::feature_keyspaces); // 0.6.0 or a later version founded the cluster
  return s.level() == 0 ? 0 : up_to(feature_of(s.level()).first);
}

feature_levels::objection feature_levels::objection_to(std::uint16_t level) const {
  const auto [feature, what] = feature_of(level);
  const bool is_common = (common_features(context_.state.store()) & feature) != 0;
  objection found;
  for (const auto& [id, record] : members_.in_force().records) {
    if (id == context_.self() || !raft::is_member(context_.core.members(), id)) continue;
    if (const std::optional<bool> knew = last_knew(context_.peers, id, feature)) {
      if (!*knew) return {must_upgrade(record.name, what), false};
    } else if (!std::exchange(found.unmet, true) && !is_common) {
      found.text =
          record.name + " was not met yet, and may run a version that knows no " + what + ": start it, or remove it";
    }
  }
  return found;
}

bool feature_levels::leader_supports(std::uint16_t level) const {
  const auto p = context_.peers.find(context_.soft.leader);
  return p == context_.peers.end() || !p->second.up || (p->second.features & feature_of(level).first) != 0;
}

std::string feature_levels::why_not_at_leader(std::uint16_t level) const {
  return must_upgrade(context_.peers.at(context_.soft.leader).name, feature_of(level).second);
}

bool feature_levels::is_settled() const {
  return is_known() && (proposed_in_ != context_.soft.term || kv::has_level(context_.state.store(), proposed_));
}

std::string feature_levels::raise(std::uint16_t level, std::uint64_t tick) {
  const bool proposed = proposed_in_ == context_.soft.term && kv::includes_level(proposed_, level);
  if (proposed || !is_known()) return {};
  const objection why = context_.options.checks_features ? objection_to(level) : objection();
  if (why.unmet && tick - led_since_ < meeting_ticks) return {}; // it may be about to connect
  if (!why.text.empty()) return why.text;
  if (context_.log.propose(kv::command(kv::raise_level{level}))) {
    proposed_in_ = context_.soft.term;
    proposed_ = level;
  }
  return {};
}

} // namespace quorumd::node
