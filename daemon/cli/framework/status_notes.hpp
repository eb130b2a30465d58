#pragma once

#include "daemon/cli/framework/json_output.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Notes about the status of members that several commands and the console show.
namespace quorumd::cli {

/// Whether the rows are those of a keyspace other than `default`.
[[nodiscard]] bool in_keyspace(std::span<const client::status_row> rows);
/// The command that raises the quota of the row's store.
[[nodiscard]] const char* quota_command(const client::status_row& r);
/// storage.quota_bytes as the member reports it; 0: there is none.
[[nodiscard]] std::uint64_t quota_of(const client::status_row& r);
/// Whether the member's store uses four fifths of its quota.
[[nodiscard]] bool is_nearly_full(const client::status_row& r, std::span<const client::status_row> rows);
/// Whether the member's store is full by storage.quota_bytes.
[[nodiscard]] bool has_reached_quota(const client::status_row& r);
/// Why the member would refuse puts as the leader for lack of space: the alarm NOSPACE. Empty if it would accept them.
[[nodiscard]] std::optional<std::string> no_space(const client::status_row& r);

/// A warning that stores use four fifths of their quota; empty if none does.
[[nodiscard]] std::string nearly_full(std::span<const client::status_row> rows);
/// A warning that some members run an older version, so that the others cannot use newer features; empty if there are
/// none.
[[nodiscard]] std::string mixed_versions(std::span<const client::status_row> rows);
/// A warning that the data nearly fills the memory limit of members; empty if it does not.
[[nodiscard]] std::string scarce_memory(std::span<const client::status_row> rows);
/// A warning that certificates of members expire within 30 days; empty if none does.
[[nodiscard]] std::string expiring_certificates(std::span<const client::status_row> rows);
/// A warning that wall clocks are a second or more from the members' median; empty if none is.
[[nodiscard]] std::string skewed_clocks(std::span<const client::status_row> rows);
/// Empty if no archiver has reported to a member since its start.
[[nodiscard]] std::string archive_age(std::span<const client::status_row> rows);

/// `patience 740ms: the leader was heard 350ms late`
[[nodiscard]] std::string patience_text(const client::timing_report& t);
/// Names the members whose patience a bad line has raised above raft.election_timeout; empty if there are none.
[[nodiscard]] std::string changed_patience(std::span<const client::status_row> rows);
/// Writes the members `patience_ms` and `patience_reason` into an open object.
void append_patience(json_writer& w, const client::timing_report& t);

// Notes about the ways by which clients reach their keyspaces. Each is empty if there is nothing to say.

/// Warns that `default` admits everybody although the cluster has tenants, or routes for them.
[[nodiscard]] std::string open_default(std::span<const client::status_row> rows);
/// Names the members that close `default` although their configuration does not, and their reasons.
[[nodiscard]] std::string inherited_closure(std::span<const client::status_row> rows);
/// Like open_default(), for a member that was restored from a backup, which may be older than the keyspaces.
[[nodiscard]] std::string open_default_after_restore(const client::member_routes& r, bool has_keyspaces);
/// Names the keys in which the members' routes differ, and the members.
[[nodiscard]] std::string differing_routes(std::span<const client::status_row> rows);
/// The `KEY=VALUE` settings that give these routes to a new member, whose ports listen at `host`.
[[nodiscard]] std::vector<std::string> route_settings(const client::member_routes& r, std::string_view host);

} // namespace quorumd::cli
