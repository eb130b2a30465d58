#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>

/// Questions about the members' status that several conditions and commands ask.
namespace quorumd::health {

using status_rows = std::span<const client::status_row>;

/// The report of the member that has answered; null in a Raft cluster.
[[nodiscard]] const client::hotstuff_report* hotstuff_in(status_rows rows);
/// Whether the rows are those of a keyspace other than `default`.
[[nodiscard]] bool in_keyspace(status_rows rows);

/// The command that raises the quota of the row's store.
[[nodiscard]] const char* quota_command(const client::status_row& r);
/// storage.quota_bytes as the member reports it; 0: there is none.
[[nodiscard]] std::uint64_t quota_of(const client::status_row& r);
/// Whether the member's store uses four fifths of its quota.
[[nodiscard]] bool is_nearly_full(const client::status_row& r, status_rows rows);
/// Whether the member's store is full by storage.quota_bytes.
[[nodiscard]] bool has_reached_quota(const client::status_row& r);
/// Why the member would refuse puts as the leader for lack of space. Empty if it would accept them.
[[nodiscard]] std::optional<std::string> no_space(const client::status_row& r);

/// Whether the member serves all further groups.
[[nodiscard]] bool serves_all_groups(const client::status_row& r, status_rows rows);
/// Why the member's state is corrupt in any group; empty if it is not.
[[nodiscard]] std::string corruption_of(const client::status_row& r);

/// `election timeout 740ms: the leader was heard 350ms late`
[[nodiscard]] std::string patience_text(const client::timing_report& t);

/// Why the node has its election timeout, for people.
[[nodiscard]] std::string reason_text(const client::timing_report& r);

} // namespace quorumd::health
