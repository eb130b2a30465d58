#include "daemon/kv/result.hpp"

#include <format>
#include <stdexcept>

namespace quorumd::kv {

const char* describe(errc code) {
  switch (code) {
  case errc::compacted:
    return "the revision has been compacted";
  case errc::future_revision:
    return "the revision is in the future";
  case errc::key_not_provided:
    return "the key is empty";
  case errc::key_not_found:
    return "the key does not exist, so its value or lease cannot be kept";
  case errc::value_provided:
    return "the request has a value, but also asks to keep the key's value";
  case errc::lease_provided:
    return "the request has a lease, but also asks to keep the key's lease";
  case errc::lease_not_found:
    return "the lease does not exist";
  case errc::too_many_operations:
    return "the transaction has more operations than one may have: 128 in a list, 16,384 with those of nested ones, 8 "
           "deep";
  case errc::duplicate_key:
    return "the transaction changes one key more than once";
  case errc::request_too_large:
    return "the keys and values of the request exceed 1.5 MiB";
  case errc::invalid_option:
    return "the request has an option that this version does not support";
  case errc::reply_too_large:
    return "the answer would take more than 1 MiB; nothing was changed. Ask for less: a limit, keys or counts only, no "
           "previous values, or ranges by themselves, which come in pages";
  case errc::too_many_visits:
    return "the transaction's compares and ranges look at more than 1,000,000 keys; nothing was changed. Narrow them";
  case errc::settings_conflict:
    return "history.bytes_max must be 1 MiB or more, and at most half of storage.quota_bytes, set both at once; "
           "history.keep_for is 0s, or 1s to 87600h. Nothing was changed";
  case errc::snapshot_order:
    return "the snapshot's records are out of order";
  case errc::snapshot_record:
    return "a record of the snapshot contradicts its header or the record before it";
  case errc::snapshot_hash:
    return "the snapshot's records do not have the hash in its header";
  case errc::session_unknown:
    return "the session has ended, since it was closed or idle for too long: whether a command that it sent before "
           "took "
           "effect can no longer be told";
  case errc::session_answered:
    return "the session has already acknowledged the answer to this command";
  case errc::session_call:
    return "a session's command has an invalid number: numbers start at 1, and at most 1024 commands are unanswered";
  case errc::session_idle:
    return "the idle time of a session must be from 1 s to 24 h";
  case errc::too_many_sessions:
    return "1024 sessions are open, or a HotStuff member's share of them, and none was idle for a minute. Nothing was "
           "changed. Close some, or wait";
  case errc::answer_not_kept:
    return "the command took effect earlier, but its answer was too large to keep";
  case errc::range_empty:
    return "the range is empty, because its end is not greater than its start";
  case errc::lease_exists:
    return "a lease with this id already exists";
  case errc::ttl_too_large:
    return "a lease can last at most 9,000,000,000 s";
  case errc::too_many_leases:
    return "1,000,000 leases exist. Nothing was changed. Revoke some, or wait until some expire";
  case errc::sorted_too_large:
    return "the answer takes more than limits.sorted_answer_bytes_max, which bounds those that are not sorted by key: "
           "sort by key, or ask for less";
  case errc::user_needed:
    return "authentication is on, and the request names no user: log in, or use a client certificate";
  case errc::token_unknown:
    return "the token is unknown, or has ended: log in again";
  case errc::permission_denied:
    return "permission denied: no role of this user allows it";
  case errc::auth_is_off:
    return "authentication is off, so nobody can log in";
  case errc::log_in_failed:
    return "there is no such user, or the password is another one";
  case errc::password_not_set:
    return "the user has no password, and is identified by a client certificate only";
  case errc::user_name_empty:
    return "the user's name is empty";
  case errc::user_unknown:
    return "there is no such user";
  case errc::user_exists:
    return "a user of that name exists already";
  case errc::role_name_empty:
    return "the role's name is empty";
  case errc::role_unknown:
    return "there is no such role";
  case errc::role_exists:
    return "a role of that name exists already";
  case errc::role_not_granted:
    return "the user does not have that role";
  case errc::permission_not_given:
    return "the permission is missing";
  case errc::permission_not_granted:
    return "the role has no permission of exactly this range";
  case errc::permission_invalid:
    return "the permission's key is empty, its end is not above its key, or its type is unknown";
  case errc::root_protected:
    return "the user root, the role root, and the grant of one to the other stay while authentication is on";
  case errc::root_missing:
    return "authentication needs the user root: add it first";
  case errc::root_without_role:
    return "authentication needs the role root at the user root: grant it first";
  case errc::too_many_accounts:
    return "100,000 users, roles, grants and permissions exist; nothing was changed. Delete some, or give permissions "
           "for prefixes";
  case errc::is_copy:
    return "the keys are a read-only copy of another cluster's";
  case errc::mark_invalid:
    return "the prefix of a copy has 1 to 128 bytes, and overlaps neither another copy nor quorumd-link/. 'quorumd "
           "link status' lists the copies";
  case errc::is_standby:
    return "this keyspace is a standby, so it takes no writes and renews no leases. Use its source, which 'quorumd "
           "standby status' names";
  }
  return "unknown";
}

std::string error::message() const {
  std::string text = describe(code_);
  if (code_ == errc::compacted) text += std::format(" (the compaction floor is {})", bound_.value());
  if (code_ == errc::future_revision) text += std::format(" (the current one is {})", bound_.value());
  if (code_ == errc::answer_not_kept) text += std::format(" (the revision after it is {})", bound_.value());
  return text;
}

void throw_exception_from_error(const error& e, const boost::source_location&) {
  throw std::runtime_error(e.message());
}

} // namespace quorumd::kv

template class quorumd::out_of_line<quorumd::kv::reply_variant>;
