#include "daemon/api/etcd/encoding/grpc_status.hpp"

#include "daemon/api/session/call_counts.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/protocol/error_detail.hpp"
#include "wire/uri/uri.hpp"

#include <array>
#include <format>

namespace quorumd::api::etcd {
namespace {

grpc_status says(grpc_code code, std::string_view text) {
  return {code, std::format("etcdserver: {}", text)};
}

} // namespace

grpc_status status_of(const kv::error& e) {
  switch (e.code()) {
  case kv::errc::compacted:
    return says(grpc_code::out_of_range, "mvcc: required revision has been compacted");
  case kv::errc::future_revision:
    return says(grpc_code::out_of_range, "mvcc: required revision is a future revision");
  case kv::errc::key_not_provided:
    return says(grpc_code::invalid_argument, "key is not provided");
  case kv::errc::key_not_found:
    return says(grpc_code::invalid_argument, "key not found");
  case kv::errc::value_provided:
    return says(grpc_code::invalid_argument, "value is provided");
  case kv::errc::lease_provided:
    return says(grpc_code::invalid_argument, "lease is provided");
  case kv::errc::lease_not_found:
    return says(grpc_code::not_found, "requested lease not found");
  case kv::errc::lease_exists:
    return says(grpc_code::failed_precondition, "lease already exists");
  case kv::errc::ttl_too_large:
    return says(grpc_code::out_of_range, "too large lease TTL");
  case kv::errc::too_many_operations:
    return says(grpc_code::invalid_argument, "too many operations in txn request");
  case kv::errc::duplicate_key:
    return says(grpc_code::invalid_argument, "duplicate key given in txn request");
  case kv::errc::request_too_large:
    return says(grpc_code::invalid_argument, "request is too large");
  case kv::errc::invalid_option:
    return says(grpc_code::invalid_argument, "invalid sort option");
  case kv::errc::reply_too_large:
  case kv::errc::too_many_visits:
  case kv::errc::too_many_leases:
  case kv::errc::sorted_too_large:
    return says(grpc_code::resource_exhausted, e.message());
  case kv::errc::user_needed:
  case kv::errc::user_name_empty:
    return says(grpc_code::invalid_argument, "user name is empty");
  case kv::errc::token_unknown:
    return says(grpc_code::unauthenticated, "invalid auth token");
  case kv::errc::permission_denied:
    return says(grpc_code::permission_denied, "permission denied");
  case kv::errc::auth_is_off:
    return says(grpc_code::failed_precondition, "authentication is not enabled");
  case kv::errc::log_in_failed:
    return says(grpc_code::invalid_argument, "authentication failed, invalid user ID or password");
  case kv::errc::password_not_set:
    return {grpc_code::unknown, "auth: authentication failed, password was given for no password user"};
  case kv::errc::user_unknown:
    return says(grpc_code::failed_precondition, "user name not found");
  case kv::errc::user_exists:
    return says(grpc_code::failed_precondition, "user name already exists");
  case kv::errc::role_name_empty:
    return says(grpc_code::invalid_argument, "role name is empty");
  case kv::errc::role_unknown:
    return says(grpc_code::failed_precondition, "role name not found");
  case kv::errc::role_exists:
    return says(grpc_code::failed_precondition, "role name already exists");
  case kv::errc::role_not_granted:
    return says(grpc_code::failed_precondition, "role is not granted to the user");
  case kv::errc::permission_not_given:
    return says(grpc_code::invalid_argument, "permission not given");
  case kv::errc::permission_not_granted:
    return says(grpc_code::failed_precondition, "permission is not granted to the role");
  case kv::errc::permission_invalid:
  case kv::errc::root_protected:
    return says(grpc_code::invalid_argument, "invalid auth management");
  case kv::errc::root_missing:
    return says(grpc_code::failed_precondition, "root user does not exist");
  case kv::errc::root_without_role:
    return says(grpc_code::failed_precondition, "root user does not have root role");
  case kv::errc::too_many_accounts:
    return says(grpc_code::resource_exhausted, e.message());
  default:
    return says(grpc_code::internal, e.message());
  }
}

grpc_status status_of(wire::request_errc why, std::string_view text) {
  using wire::request_errc;
  switch (why) {
  case request_errc::not_leader:
    // Clients retry by the code. A witness and a removed member give a reason that no election ends.
    if (!text.empty() && text != node::describe(why)) return says(grpc_code::unavailable, text);
    [[fallthrough]];
  case request_errc::not_applied:
    return says(grpc_code::unavailable, "leader changed");
  case request_errc::overloaded:
    return says(grpc_code::unknown, "too many requests");
  case request_errc::unknown:
    if (client::is_dropped_reply(why, text)) return says(grpc_code::unavailable, wire::reply_dropped);
    return says(grpc_code::unavailable, "request timed out, possibly due to previous leader failure");
  case request_errc::timeout:
  case request_errc::no_quorum:
    return says(grpc_code::unavailable, "request timed out");
  case request_errc::no_space:
    return says(grpc_code::resource_exhausted, "mvcc: database space exceeded");
  case request_errc::denied:
    return says(grpc_code::permission_denied, "permission denied");
  case request_errc::too_large:
    return says(grpc_code::invalid_argument, "request is too large");
  case request_errc::shutting_down:
    return says(grpc_code::unavailable, "server stopped");
  case request_errc::invalid:
    return says(grpc_code::invalid_argument, text);
  case request_errc::refused:
    return says(grpc_code::failed_precondition, text);
  case request_errc::corrupt:
    return says(grpc_code::data_loss, "corrupt cluster");
  default:
    return says(grpc_code::internal, text);
  }
}

grpc_status concurrency_error(std::string_view text) {
  return {grpc_code::unknown, std::string(text)};
}

grpc_status range_too_large() {
  return says(grpc_code::resource_exhausted, "the range is larger than this call can read");
}

grpc_status answer_too_large(std::uint64_t bytes) {
  return {grpc_code::resource_exhausted,
          std::format("grpc: trying to send message larger than max ({} vs. {})", bytes, answer_bytes_max)};
}

grpc_status lease_too_large() {
  return {grpc_code::resource_exhausted,
          "etcdserver: the keys or leases take more memory than limits.client_queue_bytes_max and "
          "limits.client_queues_bytes_max leave"};
}

grpc_status answer_not_read() {
  return {grpc_code::resource_exhausted, "etcdserver: the answer is incomplete because the client does not read it"};
}

grpc_status request_too_large() {
  return says(grpc_code::resource_exhausted, "request is too large");
}

grpc_status invalid_message() {
  return {grpc_code::internal, "grpc: error unmarshalling request"};
}

grpc_status no_memory_for_guests() {
  return {grpc_code::resource_exhausted,
          "etcdserver: the long calls of clients without a role use their half of limits.watches_bytes_max"};
}

grpc_status no_memory_for_request() {
  return says(grpc_code::resource_exhausted, "too many requests are incomplete");
}

grpc_status token_is_over() {
  return says(grpc_code::unavailable, "this member no longer accepts the call's auth token");
}

grpc_status no_leader() {
  return {grpc_code::unavailable, "etcdserver: no leader"};
}

const char* code_name(std::size_t code) {
  static constexpr std::array<const char*, call_counts::codes> names{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  return code < names.size() ? names[code] : "Unknown";
}

std::string percent_encoded(std::string_view text) {
  return uri::encoded(text, R"( !"#$&'()*+,-./:;<=>?@[\]^_`{|}~)");
}

} // namespace quorumd::api::etcd
