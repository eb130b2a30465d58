#include "daemon/health/catalog.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::health {
namespace {

constexpr std::string_view no_space_anchor = "no-space";
constexpr std::string_view slow_disks_anchor = "slow-disks";
constexpr std::string_view leader_anchor = "no-leader-no-quorum-unknown";
constexpr std::string_view joining_anchor = "a-member-is-not-ready";
constexpr std::string_view security_anchor = "certificates-ports-and-routes";
constexpr std::string_view archive_anchor = "the-archive-fails-or-is-old";
constexpr std::string_view links_anchor = "a-link-or-a-site-has-stopped";
constexpr std::string_view hotstuff_anchor = "hotstuff";

constexpr kind for_monitors(code id, std::string_view name, std::string_view anchor) {
  return {.id = id, .name = name, .anchor = anchor, .shown_to = audience::monitors};
}

constexpr kind of_standby(code id, std::string_view name) {
  return {.id = id, .name = name, .anchor = "a-standby-lags-or-has-stopped", .shown_to = audience::operators};
}

constexpr kind unready(code id, std::string_view name, std::string_view anchor) {
  return {.id = id, .name = name, .anchor = anchor, .fails_readiness = true};
}

constexpr std::array<kind, std::to_underlying(code::invalid_messages) + 1> kinds{{
    {code::no_leader, "no_leader", leader_anchor},
    {code::split, "split", "split-two-clusters", alarm::split},
    {code::member_unreachable, "member_unreachable", leader_anchor},
    {code::member_refused, "member_refused", "a-peer-is-refused"},
    {code::partition, "partition", leader_anchor},
    {code::lagging, "lagging", slow_disks_anchor},
    unready(code::group_lagging, "group_lagging", joining_anchor),
    {code::loading_snapshot, "loading_snapshot", joining_anchor},
    {code::sole_copy, "sole_copy", slow_disks_anchor},
    {code::election_timeout_raised, "election_timeout_raised", leader_anchor},
    unready(code::waiting_to_join, "waiting_to_join", joining_anchor),
    unready(code::joining, "joining", joining_anchor),
    {code::mixed_versions, "mixed_versions", "mixed-versions"},
    {code::clock_skew, "clock_skew", "clock-skew"},
    {code::corrupt, "corrupt", "corrupt-a-member-differs-from-the-others", alarm::corrupt, true},
    {code::diverged, "diverged", "only-one-member-has-writes-that-the-cluster-has-lost", alarm::corrupt, true},
    {code::log_end_lost, "log_end_lost", "a-member-has-lost-the-end-of-its-log"},
    {code::slow_disk, "slow_disk", slow_disks_anchor},
    unready(code::disk_failing, "disk_failing", "the-disk-fails"),
    {code::disk_full, "disk_full", no_space_anchor, alarm::no_space},
    {code::quota_reached, "quota_reached", no_space_anchor, alarm::no_space},
    {code::quota_nearly_used, "quota_nearly_used", no_space_anchor},
    {code::memory_full, "memory_full", no_space_anchor, alarm::no_space},
    {code::memory_nearly_used, "memory_nearly_used", no_space_anchor},
    {code::keyspace_full, "keyspace_full", no_space_anchor, alarm::no_space, false, audience::operators},
    {code::certificate_expired, "certificate_expired", security_anchor},
    {code::certificate_expires, "certificate_expires", security_anchor},
    for_monitors(code::port_exposed, "port_exposed", security_anchor),
    {code::routes_differ, "routes_differ", security_anchor},
    {code::default_open, "default_open", security_anchor},
    {code::default_closed_by_others, "default_closed_by_others", security_anchor},
    for_monitors(code::archive_failing, "archive_failing", archive_anchor),
    {code::archive_old, "archive_old", archive_anchor},
    for_monitors(code::link_stopped, "link_stopped", links_anchor),
    for_monitors(code::link_never_worked, "link_never_worked", links_anchor),
    for_monitors(code::link_cut_off, "link_cut_off", links_anchor),
    for_monitors(code::site_stopped, "site_stopped", links_anchor),
    for_monitors(code::site_silent, "site_silent", links_anchor),
    of_standby(code::standby, "standby"),
    of_standby(code::standby_lagging, "standby_lagging"),
    of_standby(code::standby_differs, "standby_differs"),
    of_standby(code::standby_source_restored, "standby_source_restored"),
    {code::no_quorum, "no_quorum", hotstuff_anchor},
    {code::writes_stalled, "writes_stalled", hotstuff_anchor},
    {code::not_serving, "not_serving", hotstuff_anchor},
    {code::change_waits, "change_waits", hotstuff_anchor},
    {code::next_quorum_missing, "next_quorum_missing", hotstuff_anchor},
    {code::not_voting, "not_voting", hotstuff_anchor},
    {code::member_awaited, "member_awaited", hotstuff_anchor},
    unready(code::vote_stalled, "vote_stalled", hotstuff_anchor),
    {code::double_vote, "double_vote", hotstuff_anchor, alarm::double_vote},
    {code::invalid_messages, "invalid_messages", hotstuff_anchor},
}};

constexpr bool has_each_code_in_order() {
  for (std::size_t i = 0; i != kinds.size(); ++i)
    if (kinds.at(i).id != static_cast<code>(i) || kinds.at(i).name.empty()) return false;
  return true;
}
static_assert(has_each_code_in_order());

} // namespace

std::span<const kind> catalog() {
  return kinds;
}

std::string name_of(code c) {
  return std::string(kinds.at(static_cast<std::size_t>(c)).name);
}

const kind& kind_of(const condition& c) {
  static constexpr kind unknown{.id = {}, .name = {}, .anchor = "conditions", .shown_to = audience::operators};
  const auto* const found = std::ranges::find(kinds, c.code, &kind::name);
  return found == kinds.end() ? unknown : *found;
}

bool is(const condition& c, code wanted) {
  return c.code == kinds.at(static_cast<std::size_t>(wanted)).name;
}

std::string help_for(const condition& c) {
  return "docs/operating/troubleshooting.md#" + std::string(kind_of(c).anchor);
}

} // namespace quorumd::health
