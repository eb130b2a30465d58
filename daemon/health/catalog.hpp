#pragma once

#include "daemon/protocol/condition.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

/// The one model of health. A feature describes each of its problems as a condition. The verdict of `status`, the
/// readiness probe, the alarms, the metric, the console and the log all derive from those.
///
/// To add one, give it a code here and a row in catalog.cpp, and post it on the member's `board`. A test demands its
/// section in docs/operating/troubleshooting.md, and a case that raises and clears it.
namespace quorumd::health {

using client::condition;
using client::severity;

enum class code : std::uint8_t {
  // The members and their network.
  no_leader,
  split,
  member_unreachable,
  member_refused,
  partition,
  lagging,
  group_lagging,
  loading_snapshot,
  sole_copy,
  election_timeout_raised,
  waiting_to_join,
  joining,
  mixed_versions,
  clock_skew,
  // Their data.
  corrupt,
  diverged,
  log_end_lost,
  slow_disk,
  disk_failing,
  // Space.
  disk_full,
  quota_reached,
  quota_nearly_used,
  memory_full,
  memory_nearly_used,
  keyspace_full,
  // Security.
  certificate_expired,
  certificate_expires,
  port_exposed,
  routes_differ,
  default_open,
  default_closed_by_others,
  // Archives and links.
  archive_failing,
  archive_old,
  link_stopped,
  link_never_worked,
  link_cut_off,
  site_stopped,
  site_silent,
  // Standbys.
  standby,
  standby_lagging,
  standby_differs,
  standby_source_restored,
  // HotStuff.
  no_quorum,
  writes_stalled,
  not_serving,
  change_waits,
  next_quorum_missing,
  not_voting,
  member_awaited,
  vote_stalled,
  double_vote,
  invalid_messages,
};

enum class alarm : std::uint8_t { none, double_vote, split, no_space, corrupt };

/// The callers who may see a condition's subject and text. Each kind of caller also sees those of the earlier kinds.
enum class audience : std::uint8_t {
  everybody,
  monitors,
  operators, ///< monitors that may list the keyspaces
};

/// The properties that all conditions of one code share.
struct kind {
  code id;
  std::string_view name;   ///< programs rely on it
  std::string_view anchor; ///< its section in docs/operating/troubleshooting.md
  alarm raises = alarm::none;
  bool fails_readiness = false; ///< even if the member can serve a linearizable read
  audience shown_to = audience::everybody;
};

[[nodiscard]] std::span<const kind> catalog();
[[nodiscard]] std::string name_of(code c);
/// A code of a later version gets a kind without a name, which only operators may see.
[[nodiscard]] const kind& kind_of(const condition& c);
[[nodiscard]] bool is(const condition& c, code wanted);
/// The page and section of the manual that explain it.
[[nodiscard]] std::string help_for(const condition& c);

} // namespace quorumd::health
