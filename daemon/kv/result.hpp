#pragma once

#include "consensus/types/ids.hpp"
#include "consensus/types/out_of_line.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/revision_times.hpp"
#include "daemon/kv/value_view.hpp"

#include <boost/assert/source_location.hpp>
#include <boost/container/small_vector.hpp>
#include <boost/system/result.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::kv {

/// Why a command or read had no effect. All except the snapshot errors are ordinary answers to a client.
enum class errc : std::uint8_t {
  compacted = 1,       ///< the revision is below the compaction floor; for compact: not above it
  future_revision,     ///< the revision is above the current one
  key_not_provided,    ///< an empty key
  key_not_found,       ///< ignore_value or ignore_lease for a key that does not exist
  value_provided,      ///< ignore_value together with a value
  lease_provided,      ///< ignore_lease together with a lease
  lease_not_found,     ///< the put names a lease that does not exist
  too_many_operations, ///< more than operations_max operations in one list of a transaction
  duplicate_key,       ///< a transaction would change one key twice
  request_too_large,   ///< more than request_bytes_max of keys and values
  invalid_option,      ///< an enumerator out of range
  reply_too_large,     ///< the answer of a transaction or deletion would exceed reply_bytes_max
  too_many_visits,     ///< the compares and ranges of a transaction visit more than txn_visits_max records
  settings_conflict,   ///< history bytes too low or above half of the quota, or an age out of bounds
  snapshot_order,      ///< a snapshot's records are not in order of key and revision
  snapshot_record,     ///< a snapshot's record contradicts the header or other records
  snapshot_hash,       ///< a snapshot's records do not have the hash in its header
  session_unknown,     ///< no such session: it ended, or never existed
  session_answered,    ///< the client has already acknowledged the answer of this command
  session_call,        ///< a sequence number that no command of a session can have
  session_idle,        ///< a session's idle time is out of bounds
  too_many_sessions,   ///< the maximum is open, and none was idle long enough to end
  answer_not_kept,     ///< the command took effect earlier; its answer was too large to be kept for a repeated request
  range_empty,         ///< a watch without keys: range_end is not above the key
  lease_exists,        ///< the id of the new lease is in use
  ttl_too_large,       ///< the time to live exceeds lease_ttl_most_s
  too_many_leases,     ///< leases_max leases exist already
  sorted_too_large,    ///< a sorted reading exceeds paging::sorted_bytes_max; never sent to another node
  // Users and permissions.
  user_needed,            ///< authentication is on, and the request names no user
  token_unknown,          ///< no such token: it ended, or never existed
  permission_denied,      ///< the user may not do this
  auth_is_off,            ///< a log-in while authentication is off
  log_in_failed,          ///< no such user, or another password
  password_not_set,       ///< a log-in as a user without a password
  user_name_empty,        ///< a new user without a name
  user_unknown,           ///< no user of that name
  user_exists,            ///< a user of that name exists
  role_name_empty,        ///< a new role without a name
  role_unknown,           ///< no role of that name
  role_exists,            ///< a role of that name exists
  role_not_granted,       ///< the user does not have the role
  permission_not_given,   ///< a grant without a permission
  permission_not_granted, ///< the role does not have exactly this permission
  permission_invalid,     ///< the permission's range has no keys, or its type is unknown
  root_protected,         ///< root, its role, and this role's grant cannot go while authentication is on
  root_missing,           ///< authentication needs the user root
  root_without_role,      ///< authentication needs the role root at the user root
  too_many_accounts,      ///< accounts_max users, roles, grants and permissions exist already
  // Links.
  is_copy,      ///< the keys are a copy of another cluster's
  mark_invalid, ///< a mark's prefix is too long, or overlaps another copy or the keys of links
  is_standby,   ///< the store is a standby, which only its source changes
};

/// The meaning of the code, in words.
[[nodiscard]] const char* describe(errc code);

/// The error type of this module: a code, and a revision that belongs to it (see bound()).
class error {
 public:
  error() = default;
  explicit error(errc code, revision bound = {})
      : bound_(bound)
      , code_(code) {}

  [[nodiscard]] errc code() const { return code_; }
  /// The compaction floor for `compacted`; the current revision for `future_revision`; the store's revision after the
  /// command for `answer_not_kept`; the create revision of the copy's mark for `is_copy`; otherwise 0.
  [[nodiscard]] revision bound() const { return bound_; }
  /// One sentence, including bound() where it is set.
  [[nodiscard]] std::string message() const;

  friend bool operator==(const error&, const error&) = default;

 private:
  revision bound_;
  errc code_ = errc::key_not_provided;
};

/// boost::system::result calls this if the value of a failed result is used.
[[noreturn]] void throw_exception_from_error(const error& e, const boost::source_location& where);

template <class T>
using result = boost::system::result<T, error>;

/// One version of a key, as clients see it. The views are valid until the store's next mutation (apply, compact_step,
/// move_step) or its end.
struct key_value_view {
  std::string_view key;
  value_view value;
  revision create_revision;  ///< the revision that created the key
  revision mod_revision;     ///< the revision that wrote this version
  std::uint64_t version = 0; ///< 1 at creation, plus 1 for each later put
  lease_id lease;

  friend bool operator==(const key_value_view&, const key_value_view&) = default;
};

/// A single item needs no allocation.
using key_values = boost::container::small_vector<key_value_view, 1>;

struct range_reply;

struct put_reply {
  std::optional<key_value_view> prev; ///< the replaced version, if it was asked for and existed
  const range_reply* later = nullptr; ///< a view of the read whose rest is `prev` (split_answer.hpp)
};

struct delete_range_reply {
  std::uint64_t deleted = 0;
  key_values prev;                    ///< the deleted versions, if they were asked for, in the order of keys
  const range_reply* later = nullptr; ///< a view of the read whose rest continues `prev` (split_answer.hpp)
};

/// The keys that did not fit into a reply (see paging). They follow its last key, if it has any.
struct range_rest {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0; ///< as paging::measure counts them
};

/// Describes the history of a whole store.
struct history_facts {
  revision compacted;
  revision_times times;
};

/// The sizes are those that the quota counts.
struct folder_usage {
  std::string prefix;
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  std::uint64_t versions = 0; ///< earlier ones, and deletions
  std::uint64_t history_bytes = 0;
  std::int64_t saved_bytes = 0; ///< packing makes both sizes together so much smaller in this member's memory
};

struct range_reply {
  quorumd::revision revision; ///< the store's current revision, even if an older one was read
  key_values kvs;
  std::uint64_t count = 0; ///< keys in the range, regardless of limit and filters (but see range_request::skip_count)
  bool more = false;       ///< limit or page left some keys out
  /// For range_kind::digest: a hash of the keys and values, without their revisions. It is the same in every version.
  std::uint32_t digest = 0;
  range_rest rest;
  const range_request* asked = nullptr;                     ///< the request, if there is a rest; a view, like the keys
  std::optional<kv::ancestry> ancestry{};                   ///< see range_request::trace
  std::shared_ptr<const history_facts> history{};           ///< for range_kind::versions
  std::shared_ptr<const std::vector<folder_usage>> usage{}; ///< for range_kind::usage. A prefix may repeat
};

struct operation_reply;

struct txn_reply {
  bool succeeded = false;                 ///< whether `success` ran
  std::vector<operation_reply> responses; ///< one for each operation of the list that ran, in order
};

struct operation_reply {
  std::variant<put_reply, range_reply, delete_range_reply, txn_reply> what;
};

struct compact_reply {};

struct configure_reply {
  settings now; ///< all settings after the command
};

struct open_session_reply {
  session_id session;
};

struct grant_lease_reply {
  lease_id id;
  std::int64_t ttl_s = 0; ///< the granted time, which may be more than the requested one
};

/// The leader's answer to a lease_question.
struct lease_answer {
  lease_id id;                    ///< in a list with `more`: the last lease that was looked at
  std::int64_t ttl_s = 0;         ///< whole seconds left; -1: the lease does not exist
  std::int64_t granted_ttl_s = 0; ///< the time to live that was granted
  std::vector<std::string_view> keys;
  std::vector<lease_id> leases;
  bool more = false; ///< more keys or leases exist

  /// The id after which a list continues; 0: it does not.
  [[nodiscard]] lease_id continues_after() const { return more ? id : lease_id(); }
};

/// The reply of commands that return nothing: close_session, revoke_lease, and those that only leaders propose.
struct done_reply {};

struct log_in_reply {
  log_index at;             ///< the entry of the log-in, which the token names
  std::string_view token{}; ///< for the client; the store does not know it
};

/// The answer to an auth_question.
struct auth_answer {
  bool enabled = false;
  std::uint64_t revision = 0;          ///< grows by one with each change of users, roles and permissions
  std::vector<std::string_view> names; ///< sorted
  std::vector<permission> permissions; ///< sorted by key
};

using reply_variant =
    std::variant<put_reply, delete_range_reply, txn_reply, compact_reply, configure_reply, open_session_reply,
                 done_reply, grant_lease_reply, lease_answer, log_in_reply, auth_answer, standby_answer>;

/// The result of a command. The body's type depends on the command's.
struct reply {
  quorumd::revision revision; ///< the store's revision after the command
  out_of_line<reply_variant> body;
};

} // namespace quorumd::kv

extern template class quorumd::out_of_line<quorumd::kv::reply_variant>;
