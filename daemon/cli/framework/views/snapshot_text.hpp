#pragma once

#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/node/state/recovery/offline.hpp"

#include <string>
#include <vector>

namespace quorumd::cli {

/// `n1 n2 n3, learner n4`
[[nodiscard]] std::string members_text(const node::roster& r);
/// Appends the array `members` to an object.
void append_members(json_writer& w, const node::roster& r);

/// Prints a note if there are such users in a snapshot for etcd.
void warn_of_locked_out(const std::vector<std::string>& users);

[[nodiscard]] std::string snapshot_text(const std::string& path, const node::snapshot_contents& c);
[[nodiscard]] std::string snapshot_json(const std::string& path, const node::snapshot_contents& c);

} // namespace quorumd::cli
