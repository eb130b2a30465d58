#pragma once

#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <cstdint>

namespace quorumd::cli {

/// The settings after the changes that the command line names. The result has no objection.
[[nodiscard]] result<client::keyspace_settings> with_keyspace_options(client::keyspace_settings s,
                                                                      const invocation& in);

/// The default quota of a keyspace that begins with so much data: at least twice the data.
[[nodiscard]] std::uint64_t quota_for_backup(std::uint64_t stored_bytes);

} // namespace quorumd::cli
