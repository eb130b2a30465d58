#pragma once

#include "consensus/raft/ready.hpp"
#include "consensus/types/configuration.hpp"
#include "consensus/types/ids.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/packing_meter.hpp"
#include "daemon/protocol/charter.hpp"
#include "daemon/protocol/condition.hpp"
#include "daemon/protocol/fields.hpp"
#include "daemon/protocol/member_routes.hpp"
#include "daemon/protocol/timing_report.hpp"
#include "wire/codec_error.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::client {

/// Nobody counts on a member whose status_row::log_backlog_s has reached this, or that lacks commits of this age.
inline constexpr std::uint32_t serious_backlog_s = 5;

/// The hash of a member's state (kv::store::content_hash) after it applied an entry. If two members have different
/// hashes at the same index, their states differ.
struct state_mark {
  log_index index;
  std::uint64_t hash = 0;
  quorumd::revision revision; ///< the store's revision then; 0: unknown

  friend bool operator==(const state_mark&, const state_mark&) = default;
};

void fields(auto& f, is<state_mark> auto& m) {
  f("index", m.index);
  f("hash", m.hash);
  f("revision", m.revision);
}
/// Maximum marks in a status_row.
inline constexpr std::size_t state_marks_max = 64;

/// The level of the members' protocol. A feature may be used when all members support its level: 1 the first version, 2
/// changes of members, 3 clients' sessions (kv::session_level), 4 leases (kv::lease_level), 5 maximum age of history
/// (kv::age_level), 6 users and permissions (kv::auth_level), 7 large requests (kv::large_level), 8 links
/// (kv::link_level), 9 keyspaces (kv::keyspace_level), 10 standbys (kv::standby_level). Single features of a peer
/// stream are negotiated in its handshake (handshake.hpp).
inline constexpr std::uint16_t protocol_level = kv::level_max;

/// A further Raft group, as one member's replica knows it.
struct group_report {
  node_id leader; ///< 0: unknown
  quorumd::term term;
  log_index commit;
  log_index applied;
  bool ready = false;              ///< the replica runs, has a leader, and keeps up with it
  std::vector<state_mark> marks{}; ///< the last few of status_row::marks
  std::string corrupt{};           ///< why the replica's state is corrupt; empty if it is not
  log_index earlier_commit{};      ///< see status_row

  friend bool operator==(const group_report&, const group_report&) = default;
};

void fields(auto& f, is<group_report> auto& m) {
  f("leader", m.leader);
  f("term", m.term);
  f("commit", m.commit);
  f("applied", m.applied);
  f("ready", m.ready);
  f("marks", m.marks, at_most(state_marks_max).or_null());
  f("corrupt", m.corrupt);
  f("earlierCommit", m.earlier_commit);
}

/// The status of a node and one of its groups: a row of the status table.
struct status_row {
  node_id id;
  std::string name;
  std::string address; ///< the address for clients
  std::string version;
  group_id group;
  raft::role role = raft::role::follower;
  node_id leader; ///< 0: unknown
  quorumd::term term;
  log_index commit;
  log_index applied;
  quorumd::revision revision;
  std::uint64_t keys = 0;
  std::uint64_t disk_bytes = 0;
  std::uint64_t lag = 0;           ///< entries that the leader has committed and this node has not applied
  bool accepting = false;          ///< whether it accepts puts: its disk has enough room
  std::uint64_t store_bytes = 0;   ///< the size of the state, as the quota counts it
  std::uint64_t history_bytes = 0; ///< the part of store_bytes that old revisions take
  std::int64_t saved_bytes = 0;    ///< packing makes the state so much smaller in its memory
  std::optional<kv::settings> settings;
  std::vector<state_mark> marks; ///< hashes at some earlier indexes, ascending, and at `applied`
  std::uint16_t speaks = 1;      ///< the protocol_level of its version
  bool witness = false;          ///< whether it is a witness, which holds no data
  std::uint64_t keys_hash = 0;   ///< kv::store::keys_hash() at `revision` and `compacted`; 0: unknown
  quorumd::revision compacted;   ///< the lowest readable revision
  bool learner = false;          ///< whether it has no vote, according to the node that collects the rows
  bool open = false;             ///< whether it knows that authentication is off
  bool of_keyspace = false;      ///< the client's keyspace is not `default`: there are no disk_bytes, marks or timing
  std::int32_t certificate_days = -1;    ///< whole days until its certificate expires; -1: it has none, or does not say
  bool has_keyspaces = false;            ///< whether it knows that the cluster has had a keyspace besides `default`
  std::optional<member_routes> routes{}; ///< empty: it does not say. With `error`: the last ones that it told
  std::uint64_t memory_bytes = 0;        ///< its memory limit; 0: it has none, or does not say
  std::uint64_t stores_bytes = 0;        ///< all keyspaces together, as its memory limit counts them
  std::string memory_alarm{};            ///< why puts are refused for the memory of a member; empty if they are not
  std::optional<timing_report> timing{}; ///< empty under HotStuff
  std::optional<hotstuff_report> hotstuff{}; ///< only in the row of the member that answers
  std::vector<group_report> further{};       ///< the groups from number 2 on
  std::string corrupt;                       ///< why the node is corrupt; empty if it is not known to be
  std::string error;                         ///< why the node did not answer; then only id, name and address are known
  bool refused = false;                      ///< with `error`: the node runs, but the handshake with it fails
  std::string split{}; ///< the split that the node has met; with `error`: its split from the collecting node
  std::vector<node_id> unreached{}; ///< the voters that it dials without success
  bool sole_copy = false;           ///< it leads a group, and has committed entries that no other voter with data holds
  std::string default_closure{};    ///< why it closes `default` to unlisted clients; empty if it does not
  std::uint32_t log_backlog_s = 0;  ///< about how long its writes wait for the disk
  std::uint64_t calendar_ms = 0;    ///< its wall clock; 0: it does not say
  std::int64_t clock_skew_ms = 0;   ///< how far that is ahead of the members' median, as the answering node measures it
  voter_state votes = voter_state::sound; ///< a HotStuff member's measurement of its own votes
  bool loading = false;                   ///< it loads the keys of a received snapshot, and serves no reads meanwhile
  std::uint64_t archived_ms = 0;          ///< an archive has everything before this time; 0: no archiver has told it
  log_index earlier_commit{};             ///< `commit` of serious_backlog_s ago, or at its start; 0: it does not say
  bool lacks_entries = false;             ///< its log has lost entries that it may have acknowledged
  bool diverged = false;                  ///< with `corrupt`: it has committed entries that the leader lacks
  bool history_yields = false;            ///< its store compacts the history before the quota refuses a put
  bool memory_short = false;              ///< its own heap is near its memory limit
  std::vector<condition> reported{};      ///< the conditions that its features report
  /// The conditions of the whole cluster. Only the member that has collected the rows has them.
  std::optional<std::vector<condition>> assessed{};

  [[nodiscard]] std::uint64_t store_memory_bytes() const { return kv::less_saved(store_bytes, saved_bytes); }
  /// Whether the row has the figures of the store. In a keyspace, only the row of the answering node has them.
  [[nodiscard]] bool has_store() const { return error.empty() && (!of_keyspace || revision); }
  /// Whether the answering node left the hashes out, because the caller may not see them.
  [[nodiscard]] bool hides_hashes() const {
    return error.empty() && !witness && marks.empty() && speaks >= kv::auth_level;
  }
  friend bool operator==(const status_row&, const status_row&) = default;
};

void fields(auto& f, is<status_row> auto& m) {
  f("id", m.id);
  f("name", m.name);
  f("address", m.address);
  f("version", m.version);
  f("group", m.group);
  f("role", m.role, up_to{raft::role::leader});
  f("leader", m.leader);
  f("term", m.term);
  f("commit", m.commit);
  f("applied", m.applied);
  f("revision", m.revision);
  f("keys", m.keys);
  f("diskBytes", m.disk_bytes);
  f("lag", m.lag);
  f("accepting", m.accepting);
  f("storeBytes", m.store_bytes);
  f("savedBytes", m.saved_bytes, clamped{-kv::saved_bytes_max, kv::saved_bytes_max});
  f("historyBytes", m.history_bytes);
  f("speaks", m.speaks);
  f("witness", m.witness);
  f("keysHash", m.keys_hash);
  f("compacted", m.compacted);
  f("learner", m.learner);
  f("open", m.open);
  f("ofKeyspace", m.of_keyspace);
  f("certificateDays", m.certificate_days);
  f("hasKeyspaces", m.has_keyspaces);
  f("memoryBytes", m.memory_bytes);
  f("storesBytes", m.stores_bytes);
  f("corrupt", m.corrupt);
  f("error", m.error);
  f("refused", m.refused);
  f("split", m.split);
  f("unreached", m.unreached, clipped_to(voters_max).or_null());
  f("soleCopy", m.sole_copy);
  f("defaultClosure", m.default_closure);
  f("logBacklogS", m.log_backlog_s);
  f("calendarMs", m.calendar_ms);
  f("clockSkewMs", m.clock_skew_ms, clamped{-INT64_MAX, INT64_MAX});
  f("votes", m.votes, any_voter_state);
  f("loading", m.loading);
  f("archivedMs", m.archived_ms);
  f("earlierCommit", m.earlier_commit);
  f("lacksEntries", m.lacks_entries);
  f("diverged", m.diverged);
  f("historyYields", m.history_yields);
  f("memoryShort", m.memory_short);
  f("routes", m.routes);
  f("memoryAlarm", m.memory_alarm);
  f("settings", m.settings);
  f("hotstuff", m.hotstuff);
  f("timing", m.timing, if_known());
  f("reported", m.reported, cut_to(conditions_max).within_bytes(reported_bytes_max).or_null());
  f("assessed", m.assessed, cut_to(conditions_max));
  f("marks", m.marks, at_most(state_marks_max).or_null());
  f("further", m.further, at_most(wire::groups_max - 1).or_null());
}

/// The encoding that members send to each other (wire::status_answer): at most wire::status_bytes_max.
[[nodiscard]] std::vector<std::byte> encode_status(const status_row& r);
[[nodiscard]] wire::decoded<status_row> decode_status(std::span<const std::byte> bytes);

/// The role in the status table. A pre-candidate is shown as a candidate.
[[nodiscard]] const char* name_of(raft::role role);
/// The role of a node that answered. A witness is shown as one; its Raft role is always follower.
[[nodiscard]] const char* role_of(const status_row& r);

} // namespace quorumd::client
