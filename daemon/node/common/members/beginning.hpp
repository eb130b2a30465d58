#pragma once

#include "consensus/storage/data_directory.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "wire/handshake.hpp"

#include <optional>
#include <string>
#include <vector>

/// The members of the cluster when this data directory joined it. The first entries of the log refer to them. The data
/// directory and the log decide who they were: a configuration file only begins a cluster, and may change later.
namespace quorumd::node {

/// The members as the data directory's identity names them. If the cluster never changed its members, their addresses
/// come from the configuration file, because members may have moved. Early versions stored no list unless there were
/// witnesses; then the file's list is used, without its witnesses. `version`: the list is in an unknown form.
[[nodiscard]] storage::result<roster> first_members(const storage::identity& mine, const std::string& data_dir,
                                                    const std::vector<wire::member>& configured);

/// The members before `first_change`, the first entry of kind `members` that a log ever had, of a cluster that began
/// without witnesses. Nothing if the entry is not in a known form.
[[nodiscard]] std::optional<roster> members_before(const entry& first_change);

/// The error of a new data directory whose member has started before, as the member at `peer` knows.
[[nodiscard]] storage::error already_bootstrapped(const std::string& data_dir, const std::string& name,
                                                  const std::string& peer);

} // namespace quorumd::node
