#pragma once

#include "daemon/cli/framework/args.hpp"
#include "daemon/cli/framework/new_file.hpp"

namespace quorumd::cli {

/// `snapshot save FILE`; the exit code.
[[nodiscard]] int run_save(const invocation& in);

/// Converts the keyspace `default` of a backup with one group.
[[nodiscard]] storage::result<std::unique_ptr<new_file>>
in_etcd_format(storage::file_system& files, const new_file& own, const std::string& directory);

} // namespace quorumd::cli
