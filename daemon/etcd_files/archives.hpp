#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/snapshot_file.hpp"

namespace quorumd::etcd_files {

/// Whether the file begins as a compressed file does. Only gzip and zip can be unpacked.
[[nodiscard]] bool is_archive(storage::file& f);

/// Writes the snapshot in such a file, of quorumd or of etcd, to an empty file. A zip file must have exactly one, and
/// may have other files. Blocking.
[[nodiscard]] storage::result<void> unpack_snapshot(storage::file& archive, storage::file& to,
                                                    const storage::snapshot_progress& progress);

} // namespace quorumd::etcd_files
