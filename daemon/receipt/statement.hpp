#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::receipt {

/// Where and for whom the members have executed a request.
struct circumstances {
  std::uint64_t epoch = 0;
  std::string_view origin; ///< the name of the member that was asked
  std::string_view nonce;
};

/// Whether a statement can say everything about the command: a put, a deletion or a transaction, with etcd's options.
[[nodiscard]] bool is_provable(const kv::command& c);
/// A read enters the log as this transaction. Its statement names only the range.
[[nodiscard]] kv::command command_for(const kv::range_request& r);
/// For client::receipt_request. The command must be encodable.
[[nodiscard]] std::string encoded_command(const kv::command& c);

/// The text whose hash the members sign: canonical JSON with etcd's names. Members of all versions must write the same
/// bytes, so any change needs another version of the format. The command must be provable, and have that reply.
[[nodiscard]] std::string statement_of(const circumstances& at, const kv::command& request, const kv::reply& reply);

} // namespace quorumd::receipt
