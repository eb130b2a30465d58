#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <string>

namespace quorumd::etcd_files {

/// The database file in a data directory of etcd.
[[nodiscard]] std::string database_in(const std::string& data_dir);

/// Says why the database of a stopped etcd may lack acknowledged writes; empty if it has them all. That is certain in
/// two cases: `etcdctl snapshot restore` made the directory and no etcd has used it, or etcd was the only member and
/// has applied its whole log. `alone`: the new cluster has one member. Blocking.
[[nodiscard]] storage::result<std::string> doubt_about(storage::file_system& files, const std::string& data_dir,
                                                       bool alone);

} // namespace quorumd::etcd_files
