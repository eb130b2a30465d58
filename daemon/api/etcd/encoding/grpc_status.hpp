#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"
#include "wire/request_error.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::api::etcd {

/// gRPC's status codes.
enum class grpc_code : std::uint32_t {
  ok = 0,
  canceled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
  unauthenticated = 16,
};

/// The name of a status code in etcd's metrics: `OK`, `InvalidArgument`, …
[[nodiscard]] const char* code_name(std::size_t code);

struct grpc_status {
  grpc_code code = grpc_code::ok;
  std::string text;
};

/// etcd's status for an error. etcd's clients compare these texts, so they never change. Errors that etcd does not have
/// get texts of quorumd's own.
[[nodiscard]] grpc_status status_of(const kv::error& e);
[[nodiscard]] grpc_status status_of(wire::request_errc why, std::string_view text);

/// etcd's Lock and Election services return the errors of their steps with the code `unknown`.
[[nodiscard]] grpc_status concurrency_error(std::string_view text);
/// The error if a Lock, an Election or a Leader call reads too large a range.
[[nodiscard]] grpc_status range_too_large();

/// gRPC's libraries accept no larger message, and etcd sends none.
inline constexpr std::uint64_t answer_bytes_max = (std::uint64_t{1} << 31) - 1;
[[nodiscard]] grpc_status answer_too_large(std::uint64_t bytes);

/// The error if a lease has more keys, or a member more leases, than fit into one answer.
[[nodiscard]] grpc_status lease_too_large();
[[nodiscard]] grpc_status answer_not_read();
/// The error for a call that needs a leader.
[[nodiscard]] grpc_status no_leader();
/// For JSON that is longer than any message.
[[nodiscard]] grpc_status request_too_large();
/// Ends a call that lasts, whose JWT is no longer valid. After this code, clients log in again.
[[nodiscard]] grpc_status token_is_over();
/// The memory for requests is used up.
[[nodiscard]] grpc_status no_memory_for_request();
/// The long calls of guests use their share of the memory for watches.
[[nodiscard]] grpc_status no_memory_for_guests();
/// The request is no valid protobuf message.
[[nodiscard]] grpc_status invalid_message();

/// Encodes a text for grpc-message: percent signs and bytes other than printable ASCII become %XX.
[[nodiscard]] std::string percent_encoded(std::string_view text);

} // namespace quorumd::api::etcd
