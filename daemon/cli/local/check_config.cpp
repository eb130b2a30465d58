#include "config/config.hpp"
#include "config/host_limits.hpp"
#include "config/validate.hpp"
#include "config/values.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/server/charter_file.hpp"
#include "daemon/server/jwt_files.hpp"
#include "daemon/server/open_files.hpp"
#include "daemon/server/options.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <format>
#include <vector>

namespace quorumd::cli {
namespace {

std::string mistakes_json(const std::string& file, const std::vector<config::mistake>& mistakes) {
  json_writer w;
  w.begin_object().text("file", file).boolean("valid", false).key("mistakes").begin_array();
  for (const config::mistake& m : mistakes) {
    w.begin_object().text("source", m.source);
    if (m.line != 0) w.number("line", m.line).number("column", m.column);
    w.text("what", m.what).end_object();
  }
  return w.end_array().end_object().line();
}

std::string values_json(const std::string& file, const std::vector<config::value_origin>& values) {
  json_writer w;
  w.begin_object().text("file", file).boolean("valid", true).key("values").begin_object();
  for (const auto& v : values) w.key(v.path).begin_object().text("value", v.value).text("from", v.from).end_object();
  return w.end_object().end_object().line();
}

/// The values that do not come from the file, or all of them, in columns.
std::string values_text(const std::string& file, const std::vector<config::value_origin>& values, bool all) {
  std::vector<std::array<std::string, 2>> lines;
  std::size_t width = 0;
  for (const auto& v : values) {
    if (!all && (v.from == "default" || v.from.starts_with(file + ":"))) continue;
    lines.push_back({v.path + " = " + v.value, v.from});
    width = std::max(width, lines.back()[0].size());
  }
  std::string out = std::format("{}: ok\n", file);
  for (auto& [value, from] : lines) {
    value.resize(width, ' ');
    out += std::format("  {}  ({})\n", value, from);
  }
  return out;
}

/// Adds the value of defaults that depend on the machine.
void say_what_follows(std::vector<config::value_origin>& values, const config::settings& s) {
  for (config::value_origin& v : values) {
    if (v.path == "runtime.loops" && s.runtime.loops == 0) v.from += std::format(": {}", daemon::loops_of(s));
    if (v.path == "runtime.memory_bytes" && s.runtime.memory_bytes != s.runtime.memory_limit())
      v.from += std::format(": {}, the limit of this shell's cgroup", config::format_size(s.runtime.memory_limit()));
    if (v.path == "limits.clients_max" && v.value == "0") {
      const daemon::file_shares f = daemon::share_files(s, daemon::open_files_possible());
      v.from += std::format(": {}, because a process of this shell may open {} files", f.clients, f.possible);
    }
  }
}

int report(const invocation& in, const std::vector<config::mistake>& mistakes) {
  if (!in.json()) {
    for (const auto& mistake : mistakes) complain(mistake.text());
    return config::exit_code::configuration;
  }
  const int printed = print(mistakes_json(in.argument(0), mistakes));
  return printed == config::exit_code::ok ? config::exit_code::configuration : printed;
}

int run_check_config(const invocation& in) {
  const std::string& file = in.argument(0);
  auto read =
      config::explain(file, in.all("set"), config::quorumd_variables(environ), config::this_host().memory_bytes);
  if (read.has_error()) return report(in, read.error().list());
  const auto settings =
      config::load(file, in.all("set"), config::quorumd_variables(environ), config::this_host().memory_bytes);
  if (settings && settings->cluster.by_charter()) {
    const auto charter = daemon::load_charter(settings->cluster.charter);
    if (!charter) return report(in, charter.error().list());
    if (std::ranges::count(charter->members, settings->node.name, &ledger::charter_member::name) == 0)
      remark(std::format("the charter has no member {}", settings->node.name));
  }
  if (settings) {
    const auto warnings = daemon::check_jwks_file(settings->auth);
    if (!warnings)
      return report(in, {{.source = file, .what = std::format("auth.jwt_jwks_file: {}", warnings.error().what())}});
    for (const std::string& warning : *warnings) remark(warning);
  }
  if (settings && in.has("all") && !in.json()) say_what_follows(*read, *settings);
  if (settings)
    for (const std::string& warning : config::warnings(*settings)) remark(warning);
  return print(in.json() ? values_json(file, *read) : values_text(file, *read, in.has("all")));
}

} // namespace

command_spec check_config_command() {
  return {.name = "check-config",
          .summary = "check a configuration file and report all mistakes",
          .arguments = {{"FILE"}},
          .options = {{"set", "KEY=VALUE", option_kind::text, "override a key, as for 'serve'; may be repeated", true},
                      {"all", "", option_kind::flag, "print all values with their sources"}},
          .details =
              "Reports each mistake as file:line:column and exits with 78. Notes warn of valid settings that are\n"
              "probably wrong. Also prints each value that does not come from the file, with its source: a variable\n"
              "such as QUORUMD_LISTEN_CLIENT, or --set. JSON has all values, or the list of mistakes.",
          .examples = {"quorumd check-config /etc/quorumd/quorumd.yaml",
                       "quorumd check-config n1.yaml --set raft.heartbeat=100ms",
                       "QUORUMD_LOG_LEVEL=debug quorumd check-config n1.yaml --all"},
          .run = run_check_config,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
