#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "consensus/types/ids.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"

#include <memory>
#include <string>

/// Witnesses vote by the terms and indexes of the log, and have no data.
namespace quorumd::node {

/// A store without keys that has applied everything up to the index.
[[nodiscard]] std::unique_ptr<kv::store> empty_store(log_index applied);

/// The folder of the copies that open_for_witness() writes. It may not exist.
[[nodiscard]] std::string witness_directory(const std::string& snapshot_directory);

/// Writes a copy of the newest snapshot without data, in its own folder, and opens it. It has the same index, term and
/// members. Blocking.
[[nodiscard]] storage::result<std::unique_ptr<storage::snapshot_reader>> open_for_witness(const snapshot_place& place);

} // namespace quorumd::node
