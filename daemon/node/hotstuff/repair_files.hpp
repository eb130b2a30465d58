#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/ledger/charter.hpp"

#include <optional>
#include <string>

/// Small files with the facts that a member needs after it has lost its snapshot or its log. Blocking.
namespace quorumd::node {

/// A second copy of the charter in force. Without it, the member would trust the members of cluster.charter again,
/// although a later charter has removed them. Nothing if the file is missing or damaged.
[[nodiscard]] std::optional<ledger::charter>
read_saved_charter(storage::file_system& files, const hotstuff::crypto& tools, const std::string& data_dir);
/// Never replaces a later charter. The first charter needs no copy.
[[nodiscard]] storage::result<void> save_charter(storage::file_system& files, const hotstuff::crypto& tools,
                                                 const std::string& data_dir, const ledger::charter& c);

/// The height of the log before a repair, which may set the log back. 0 if the file is missing or damaged.
[[nodiscard]] hotstuff::block_height read_repair_height(storage::file_system& files, const hotstuff::crypto& tools,
                                                        const std::string& data_dir);
/// 0 removes the file.
[[nodiscard]] storage::result<void> save_repair_height(storage::file_system& files, const hotstuff::crypto& tools,
                                                       const std::string& data_dir, hotstuff::block_height height);

} // namespace quorumd::node
