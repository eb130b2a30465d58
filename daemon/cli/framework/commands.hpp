#pragma once

#include "daemon/cli/framework/args.hpp"

#include <span>
#include <string>
#include <vector>

namespace quorumd::cli {

// Each subcommand has a file of its own and returns its grammar and help.
[[nodiscard]] command_spec serve_command();
[[nodiscard]] command_spec etcd_command();
[[nodiscard]] command_spec mirror_command();
[[nodiscard]] command_spec put_command();
[[nodiscard]] command_spec get_command();
[[nodiscard]] command_spec del_command();
[[nodiscard]] command_spec watch_command();
[[nodiscard]] command_spec lease_command();
[[nodiscard]] command_spec lock_command();
[[nodiscard]] command_spec elect_command();
[[nodiscard]] command_spec txn_command();
[[nodiscard]] command_spec compact_command();
[[nodiscard]] command_spec history_command();
[[nodiscard]] command_spec du_command();
[[nodiscard]] command_spec clients_command();
[[nodiscard]] command_spec undo_command();
[[nodiscard]] command_spec archive_command();
[[nodiscard]] command_spec settings_command();
[[nodiscard]] command_spec import_command();
[[nodiscard]] command_spec export_command();
[[nodiscard]] command_spec status_command();
[[nodiscard]] command_spec alarm_command();
[[nodiscard]] command_spec hash_command();
[[nodiscard]] command_spec member_command();
[[nodiscard]] command_spec charter_command();
[[nodiscard]] command_spec invite_command();
[[nodiscard]] command_spec leader_command();
[[nodiscard]] command_spec keyspace_command();
[[nodiscard]] command_spec link_command();
[[nodiscard]] command_spec user_command();
[[nodiscard]] command_spec role_command();
[[nodiscard]] command_spec auth_command();
[[nodiscard]] command_spec health_command();
[[nodiscard]] command_spec latency_command();
[[nodiscard]] command_spec timing_command();
[[nodiscard]] command_spec top_command();
[[nodiscard]] command_spec console_command();
[[nodiscard]] command_spec profile_command();
[[nodiscard]] command_spec bench_command();
[[nodiscard]] command_spec init_command();
[[nodiscard]] command_spec check_config_command();
[[nodiscard]] command_spec inspect_command();
[[nodiscard]] command_spec snapshot_command();
[[nodiscard]] command_spec recover_command();
[[nodiscard]] command_spec reload_command();
[[nodiscard]] command_spec cert_command();
[[nodiscard]] command_spec completion_command();
[[nodiscard]] command_spec help_command();
[[nodiscard]] command_spec version_command();

/// All subcommands, in the order of the help.
[[nodiscard]] std::span<const command_spec> all_commands();

/// `quorumd 0.2.0 (commit 0123456789ab)`
[[nodiscard]] std::string version_text();

/// Runs the program. `words` is the command line without the program's name. Returns the exit code.
[[nodiscard]] int run(std::span<const command_spec> commands, std::vector<std::string> words);

} // namespace quorumd::cli
