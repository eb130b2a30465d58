#pragma once

#include "daemon/cli/framework/json_output.hpp"
#include "daemon/client/cluster_status.hpp"

#include <span>
#include <string>

namespace quorumd::cli {

/// The output of `quorumd timing`: a paragraph for each member.
[[nodiscard]] std::string timing_text(std::span<const client::status_row> rows);
[[nodiscard]] std::string timing_json(std::span<const client::status_row> rows);

/// `patience 740ms: the leader was heard 350ms late`
[[nodiscard]] std::string patience_text(const client::timing_report& t);
/// Names the members whose patience differs from their raft.election_timeout; empty if there are none.
[[nodiscard]] std::string changed_patience(std::span<const client::status_row> rows);
/// Writes the members `patience_ms` and `patience_reason` into an open object.
void append_patience(json_writer& w, const client::timing_report& t);

} // namespace quorumd::cli
