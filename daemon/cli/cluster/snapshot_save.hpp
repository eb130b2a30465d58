#pragma once

#include "consensus/storage/new_file.hpp"
#include "daemon/cli/framework/grammar/args.hpp"

namespace quorumd::cli {

/// `snapshot save FILE`; the exit code.
[[nodiscard]] int run_save(const invocation& in);

/// Converts the keyspace `default` of a backup with one group.
[[nodiscard]] storage::result<std::unique_ptr<storage::new_file>>
in_etcd_format(storage::file_system& files, const storage::new_file& own, const std::string& directory);

} // namespace quorumd::cli
