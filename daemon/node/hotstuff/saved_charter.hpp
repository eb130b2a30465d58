#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/ledger/charter.hpp"

#include <optional>
#include <string>

/// A second copy of the charter in force. Without it, a member that loses its snapshot would trust the members of
/// cluster.charter again, although a later charter has removed them. Blocking.
namespace quorumd::node {

/// Nothing if the file is missing or damaged.
[[nodiscard]] std::optional<ledger::charter>
read_saved_charter(storage::file_system& files, const hotstuff::crypto& tools, const std::string& data_dir);
/// Never replaces a later charter. The first charter needs no copy.
[[nodiscard]] storage::result<void> save_charter(storage::file_system& files, const hotstuff::crypto& tools,
                                                 const std::string& data_dir, const ledger::charter& c);

} // namespace quorumd::node
