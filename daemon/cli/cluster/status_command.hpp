#pragma once

#include "daemon/cli/cluster/hash.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace quorumd::cli {

/// The table for people: a heading and a line for each node. Omits less important columns if the table is wider than
/// `width`.
[[nodiscard]] std::string status_table(std::span<const client::status_row> rows, std::size_t width = SIZE_MAX);
/// An array of objects. For a node that did not answer, unknown values are null, and `error` has the reason.
[[nodiscard]] std::string status_json(std::span<const client::status_row> rows);
/// The error of a command that compares hashes, if the answering node left them out.
[[nodiscard]] std::optional<error> hidden_hashes(std::span<const client::status_row> rows);
/// An object with the array of status_json() as `members`, and the result of the comparison.
[[nodiscard]] std::string verified_json(std::span<const client::status_row> rows, const client::verification& v);

} // namespace quorumd::cli
