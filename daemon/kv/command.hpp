#pragma once

#include "consensus/types/copy_prefix.hpp"
#include "consensus/types/ids.hpp"
#include "consensus/types/out_of_line.hpp"
#include "daemon/kv/auth_command.hpp"
#include "daemon/kv/standby_command.hpp"
#include "daemon/kv/timelines.hpp"

#include <boost/container/small_vector.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// The commands and reads of the state machine, in etcd v3's model. All strings here are views into the log entry or
/// frame that the command was decoded from. A plain put needs no allocation.
///
/// A range starts at `key`. An empty range_end selects that key alone. A range_end of one zero byte selects all keys
/// from `key` on. Any other range_end is the first key after the range.
namespace quorumd::kv {

/// The usual maximum of operations in one list of a transaction. Nested transactions share what remains (as in etcd).
inline constexpr std::size_t operations_max = 128;
/// The usual maximum of bytes of keys and values in one command.
inline constexpr std::size_t request_bytes_max = std::size_t{3} * 512 * 1024;
struct request_limits {
  std::size_t bytes = request_bytes_max;
  std::size_t operations = operations_max;
};
/// The limits from large_level on. Both sets are constants: every node must judge a command in the log alike.
inline constexpr request_limits widest_limits{.bytes = std::size_t{10} * 1024 * 1024, .operations = 16'384};
/// Maximum bytes of keys and values in one answer, unless a single item takes more. A range that reaches it ends with
/// `more`. A transaction or deletion whose answer would exceed it fails and changes nothing; split_answer.hpp has the
/// way around it. Constant, as above.
inline constexpr std::size_t reply_bytes_max = std::size_t{1024} * 1024;
/// Bytes that one key and value take in an answer, in addition to their own.
inline constexpr std::size_t reply_item_bytes = 64;
/// Maximum records that the compares and ranges of one replicated transaction may visit. Constant, as above.
inline constexpr std::size_t txn_visits_max = 1'000'000;

/// Sets a key.
struct put {
  std::string_view key;
  std::string_view value;
  lease_id lease;
  bool prev_kv = false;      ///< answer with the version that this put replaces
  bool ignore_value = false; ///< keep the key's value; `value` must be empty and the key present
  bool ignore_lease = false; ///< keep the key's lease; `lease` must be 0 and the key present
};

/// Deletes the keys of a range.
struct delete_range {
  std::string_view key;
  std::string_view range_end;
  bool prev_kv = false; ///< answer with the deleted versions
};

enum class sort_target : std::uint8_t { key = 0, version = 1, create = 2, mod = 3, value = 4 };
/// `none` sorts by key, or ascending by the target if that is not the key.
enum class sort_order : std::uint8_t { none = 0, ascend = 1, descend = 2 };

enum class range_kind : std::uint8_t {
  keys = 0,
  /// The net change from the revision before min_mod_revision, which must be readable too, in the order of keys. A
  /// deleted key has version 0. Besides the range, only `revision` and `page_bytes_max` count. Only a home answers it:
  /// a range that overlaps a copy fails with is_copy.
  changes = 1,
  /// Only the count and range_reply::digest. Besides the range, only `revision` counts.
  digest = 2,
  /// The readable versions of `key` alone, newest first, and range_reply::history. A deletion has version 0. Only
  /// `max_mod_revision`, `limit` and `keys_only` count.
  versions = 3,
  /// One page of range_reply::usage. With `more`, the reply's only key begins the next page. Besides the range, only
  /// `folder_depth` counts.
  usage = 4,
};

/// Reads the keys of a range as of one revision.
struct range_request {
  std::string_view key;
  std::string_view range_end;
  std::uint64_t limit = 0;    ///< maximum number of keys, after filters and sorting; 0: all
  quorumd::revision revision; ///< 0: the current one
  bool keys_only = false;     ///< leave the values out
  bool count_only = false;    ///< answer with the count alone
  sort_target target = sort_target::key;
  sort_order order = sort_order::none;
  /// Return only keys whose revisions are within these bounds; 0: no bound.
  quorumd::revision min_mod_revision;
  quorumd::revision max_mod_revision;
  quorumd::revision min_create_revision;
  quorumd::revision max_create_revision;

  /// For clients that read a range in pages (not part of etcd's request). A page ends, with `more`, before its keys,
  /// values and reply_item_bytes for each exceed this bound. It holds at least one key. 0: no bound.
  std::uint64_t page_bytes_max = 0;
  /// Stop counting at the end of the page: `count` is then the number of keys in the reply.
  bool skip_count = false;
  /// The other kinds need a range_end, and cannot be part of a transaction.
  range_kind kind = range_kind::keys;
  std::uint16_t folder_depth = 0; ///< see folder_of()
  /// Asks for the range_reply::ancestry of that point, which may be empty. Not for transactions either.
  std::optional<history_point> trace{};
  /// For the answer of an applied command (split_answer.hpp): the read also sees the first so many changes after
  /// `revision`, which may be compacted if the store still holds it. Never part of a command.
  std::optional<std::uint32_t> next_changes{};
};

enum class compare_target : std::uint8_t { version = 0, create = 1, mod = 2, value = 3, lease = 4 };
enum class compare_relation : std::uint8_t { equal = 0, greater = 1, less = 2, not_equal = 3 };

/// A condition: `target relation operand` must hold for every key in the range. An empty range compares as one record
/// of zeros; a comparison by value is false for it.
struct compare {
  std::string_view key;
  std::string_view range_end;
  compare_target target = compare_target::version;
  compare_relation relation = compare_relation::equal;
  std::int64_t number = 0; ///< the operand, unless the target is the value
  std::string_view value;  ///< the operand if the target is the value
};

struct operation;

/// Runs `success` if all compares hold, otherwise `failure`, as one revision. All compares, including those of nested
/// transactions, are evaluated before any operation runs.
struct txn {
  boost::container::small_vector<compare, 1> compares;
  std::vector<operation> success;
  std::vector<operation> failure;
};

/// One operation of a transaction.
struct operation {
  std::variant<put, range_request, delete_range, txn> what;
};

/// Discards history. Later reads below the revision fail.
struct compact {
  quorumd::revision revision;
  bool automatic = false; ///< a leader proposed it for the limits of history, and no client asked for it
};

/// Settings of the whole cluster, part of the replicated state. Bytes are counted as in store::stored_bytes(). If the
/// first configure command leaves some out, they get these defaults. So the defaults must never change; new clusters
/// propose those of their configuration.
struct settings {
  std::uint64_t keep_revisions = 100'000; ///< older revisions are compacted; 0: only history_bytes_max limits them
  /// Maximum size of old revisions; the oldest are compacted.
  std::uint64_t history_bytes_max = std::uint64_t{256} * 1024 * 1024;
  /// Maximum size of the store, above which puts are refused; 0: none.
  std::uint64_t quota_bytes = std::uint64_t{4} * 1024 * 1024 * 1024;
  std::uint64_t keep_for_ms = 0; ///< maximum age of old revisions, counted from when they were superseded; 0: no limit

  friend bool operator==(const settings&, const settings&) = default;
};
/// The warning that the quota is nearly used starts at four fifths of it, and ends below three quarters.
[[nodiscard]] constexpr std::uint64_t nearly_used_from(std::uint64_t quota_bytes) {
  return quota_bytes / 5 * 4;
}
[[nodiscard]] constexpr std::uint64_t nearly_used_until(std::uint64_t quota_bytes) {
  return quota_bytes / 4 * 3;
}
inline constexpr std::uint64_t history_bytes_least = std::uint64_t{1024} * 1024;
/// Bounds of keep_for_ms, unless it is 0: one second to ten years.
inline constexpr std::uint64_t keep_for_ms_least = 1000;
inline constexpr std::uint64_t keep_for_ms_most = std::uint64_t{87'600} * 60 * 60 * 1000;
/// Whether the settings fit together: history has at least history_bytes_least and at most half of the quota.
[[nodiscard]] constexpr bool sound(const settings& s) {
  const bool bytes =
      s.history_bytes_max >= history_bytes_least && (s.quota_bytes == 0 || s.history_bytes_max <= s.quota_bytes / 2);
  return bytes && (s.keep_for_ms == 0 || (s.keep_for_ms >= keep_for_ms_least && s.keep_for_ms <= keep_for_ms_most));
}

/// Changes the given settings and keeps the others. If the cluster has no settings yet, the others get their defaults.
struct configure {
  std::optional<std::uint64_t> keep_revisions;
  std::optional<std::uint64_t> history_bytes_max;
  std::optional<std::uint64_t> quota_bytes;
  std::optional<std::uint64_t> keep_for_ms{};
  bool initial = false; ///< apply only if the cluster has no settings yet; otherwise no effect
  bool strict = false;  ///< the first settings of earlier versions lack this; see store::is_lenient()
};

/// Begins a client's session. The answer has its id.
struct open_session {
  std::uint64_t nonce = 0;       ///< random, drawn by the client, so that no session of another cluster has the same id
  std::uint64_t idle_ms_max = 0; ///< the session ends after this time without a command; see session_idle_ms_least
};
/// Ends a session. The client sends none of its commands again.
struct close_session {
  session_id session;
};
/// Bounds of a session's idle time, measured in the log's time (pass_time).
inline constexpr std::uint64_t session_idle_ms_least = 1000;
inline constexpr std::uint64_t session_idle_ms_most = std::uint64_t{24} * 60 * 60 * 1000;

/// Advances the log's time by what passed while a leader led. The log's time is the sum of these commands. So a wrong
/// clock cannot move it, and it never runs faster than the leaders' clocks.
struct pass_time {
  std::uint64_t ms = 0;
};
/// Says that every member supports this protocol level (client::protocol_level), so its features may be used. The level
/// never falls.
struct raise_level {
  std::uint16_t level = 0;
};

/// Bounds of a lease's time to live in seconds. Less is raised to the minimum; more is refused. Constant, as above.
inline constexpr std::int64_t lease_ttl_least_s = 2;
inline constexpr std::int64_t lease_ttl_most_s = 9'000'000'000;
/// Grants a lease. Puts can attach keys to it, which are deleted when it ends.
struct grant_lease {
  lease_id id; ///< 0: the store chooses one
  std::int64_t ttl_s = 0;
};
/// Ends a lease and deletes its keys, in order and as one revision.
struct revoke_lease {
  lease_id id;
};
/// Like revoke_lease, but from a leader that found the lease expired. Ends only the lease that the entry `granted`
/// created, not a later one with the same id. No error if the lease no longer exists.
struct expire_lease {
  lease_id id;
  log_index granted;
};
/// The time that a lease has left. A new leader continues from it instead of starting the lease anew.
struct lease_checkpoint {
  lease_id id;
  log_index granted;                         ///< identifies the lease; another one with the same id is not changed
  std::optional<std::uint64_t> remaining_ms; ///< empty: the full time, because the lease was renewed

  friend bool operator==(const lease_checkpoint&, const lease_checkpoint&) = default;
};
/// Maximum checkpoints in one command. Constant, as above.
inline constexpr std::size_t lease_checkpoints_max = 1000;
/// Records how much time some leases have left. Leases that no longer exist are ignored.
struct checkpoint_leases {
  std::vector<lease_checkpoint> list;
};

/// A request that the leader answers from its own knowledge of leases. It reaches the leader like a command, but never
/// enters the log.
struct lease_question {
  enum class kind : std::uint8_t {
    renew = 0, ///< restart the lease's time
    time = 1,  ///< ask how much time the lease has left
    list = 2,  ///< ask for the leases with ids above `id`
  };
  kind what = kind::renew;
  lease_id id;
  bool keys = false;        ///< `time`: also return the attached keys
  std::string_view after{}; ///< `time`: return only keys after this one
};

using command_variant = std::variant<put, delete_range, txn, compact, configure, open_session, close_session, pass_time,
                                     raise_level, grant_lease, revoke_lease, expire_lease, checkpoint_leases,
                                     lease_question, auth_command, auth_question, standby_step, standby_question>;
/// Everything that is replicated, and the questions, which only travel like commands.
using command = out_of_line<command_variant>;
/// Whether only a member may propose the command, never a client.
[[nodiscard]] bool is_members_own(const command& c);

/// The levels from which on sessions, leases, a maximum age of history, and users are available.
inline constexpr std::uint16_t session_level = 3;
inline constexpr std::uint16_t lease_level = 4;
inline constexpr std::uint16_t age_level = 5;
inline constexpr std::uint16_t auth_level = 6;
/// The level from which on a command may exceed the usual limits.
inline constexpr std::uint16_t large_level = 7;
/// The level from which on marks protect copies (copies.hpp).
inline constexpr std::uint16_t link_level = 8;
/// The level from which on a cluster may have keyspaces besides `default`.
inline constexpr std::uint16_t keyspace_level = 9;
/// The level from which on a store may be a standby. It includes all lower ones except keyspace_level, because a
/// cluster without keyspaces must not get their stricter rights.
inline constexpr std::uint16_t standby_level = 10;
/// The highest level that this version knows.
inline constexpr std::uint16_t level_max = standby_level;
/// The key of a copy's mark is mark_keys and the copy's prefix.
inline constexpr std::string_view mark_keys = "quorumd-link/mark/";
inline constexpr std::size_t mark_bytes_max = 4096;
/// Maximum commands of a session that are under way, or whose answers the client has not acknowledged.
inline constexpr std::uint64_t session_window = 1024;

/// Identifies a command of a session, so that it takes effect once even if it is sent several times (thesis 6.3).
struct session_call {
  session_id session;         ///< 0: the command belongs to no session
  std::uint64_t sequence = 0; ///< starts at 1
  /// The client has the answers up to this sequence number, and sends none of those commands again.
  std::uint64_t answered = 0;

  [[nodiscard]] explicit operator bool() const { return static_cast<bool>(session); }
  friend bool operator==(const session_call&, const session_call&) = default;
};

/// A command as it stands in the log.
struct logged_command {
  command what;
  session_call call;
  caller by; ///< nobody, as long as authentication was off where the command was received
};
/// The lowest protocol level that a member needs to apply the command; 0: every member can.
[[nodiscard]] std::uint16_t needed_level(const command& c, const session_call& call, const caller& by = {});

/// Whether the transaction changes nothing, whichever list runs.
[[nodiscard]] bool only_reads(const txn& t);

/// The range_end that selects exactly the keys with this prefix. It is one zero byte if no key is greater. For the
/// empty prefix, use one zero byte as the key too.
[[nodiscard]] std::string prefix_end(std::string_view prefix);

} // namespace quorumd::kv

extern template class quorumd::out_of_line<quorumd::kv::command_variant>;
