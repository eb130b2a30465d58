#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/protocol/protocol.hpp"

#include <optional>
#include <string_view>

namespace quorumd::api::etcd {

// Translate etcd's requests to those of the state machine. The results are views of the message. Values that the state
// machine checks are passed on unchanged. Nothing: the bytes are invalid.
[[nodiscard]] std::optional<client::range_read> read_of(std::string_view range_request);
/// Whether a valid RangeRequest has a bound for revisions, even one that every key passes.
[[nodiscard]] bool has_revision_filter(std::string_view range_request);
[[nodiscard]] std::optional<kv::put> put_of(std::string_view put_request);
[[nodiscard]] std::optional<kv::delete_range> delete_of(std::string_view delete_range_request);
[[nodiscard]] std::optional<kv::compact> compact_of(std::string_view compaction_request);
/// An error is something that the state machine cannot express: a transaction that is nested too deep, or an empty
/// operation. `serializable` becomes true if there are ranges and all of them are serializable.
[[nodiscard]] std::optional<kv::result<kv::txn>> txn_of(std::string_view txn_request, bool* serializable = nullptr);

} // namespace quorumd::api::etcd
