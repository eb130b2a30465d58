#include "daemon/cli/framework/commands.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/terminal.hpp"

#include <csignal>
#include <utility>

namespace quorumd::cli {

std::span<const command_spec> all_commands() {
  static const std::vector<command_spec> commands = [] {
    std::vector<command_spec> all;
    const auto add = [&](std::string_view group, std::initializer_list<command_spec> members) {
      for (const command_spec& c : members) all.emplace_back(c).group = group;
    };
    add("Run a member", {serve_command(), etcd_command(), init_command(), check_config_command(), reload_command()});
    add("Keys", {put_command(), get_command(), del_command(), watch_command(), txn_command(), history_command(),
                 undo_command(), compact_command()});
    add("Coordination", {lease_command(), lock_command(), elect_command()});
    add("Copy and recover", {import_command(), export_command(), mirror_command(), snapshot_command(),
                             archive_command(), inspect_command(), recover_command()});
    add("The cluster", {status_command(), health_command(), member_command(), charter_command(), leader_command(),
                        keyspace_command(), link_command(), settings_command(), alarm_command(), hash_command()});
    add("Security", {cert_command(), invite_command(), user_command(), role_command(), auth_command()});
    add("Measure", {top_command(), clients_command(), du_command(), console_command(), latency_command(),
                    timing_command(), profile_command(), bench_command()});
    add("This program", {help_command(), completion_command(), version_command()});
    return all;
  }();
  return commands;
}

namespace {

/// Whether a command line that cannot be parsed seems to ask for JSON.
bool wants_json(const std::vector<std::string>& words) {
  for (std::size_t i = 0; i < words.size() && words[i] != "--"; ++i) {
    const std::string& w = words[i];
    if (w == "--output=json" || w == "--write-out=json" || w == "-wjson") return true;
    if ((w == "--output" || w == "--write-out" || w == "-w") && i + 1 < words.size() && words[i + 1] == "json")
      return true;
  }
  return false;
}

} // namespace

int run(std::span<const command_spec> commands, std::vector<std::string> words) {
  std::signal(SIGPIPE, SIG_IGN);
  const bool json_wanted = wants_json(words);
  auto what = parse_command_line(commands, std::move(words));
  speak_json(what.has_error() && json_wanted);
  if (what.has_error()) return complain(what.error());
  if (const auto* help = std::get_if<help_wanted>(&*what))
    return print(help->command == nullptr ? overview(commands) : help_text(*help->command));
  if (std::holds_alternative<version_wanted>(*what)) return print(version_text() + "\n");
  const auto& in = std::get<invocation>(*what);
  speak_json(in.json());
  for (const std::string& r : in.remarks()) remark(r);
  return in.command().run(in);
}

} // namespace quorumd::cli
