#include "daemon/server/version/version.hpp"

#include "daemon/cli/framework/grammar/commands.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/server/version/libraries.hpp"

#include <format>

namespace quorumd::cli {
namespace {

std::string versions_as_json() {
  json_writer w;
  w.begin_object().text("version", version::number()).text("commit", version::commit());
  w.key("libraries").begin_array();
  for (const version::library& l : version::libraries()) {
    w.begin_object().text("name", l.name).text("version", l.version);
    if (l.is_system) w.boolean("system", *l.is_system);
    w.end_object();
  }
  return w.end_array().end_object().line();
}

std::string versions_as_text() {
  std::string out = version_text() + "\n";
  for (const version::library& l : version::libraries()) {
    out += std::format("  {} {}", l.name, l.version);
    if (l.is_system) out += *l.is_system ? " (system)" : " (built in)";
    out += '\n';
  }
  return out;
}

int run_version(const invocation& in) {
  return print(in.json() ? versions_as_json() : versions_as_text());
}

} // namespace

std::string version_text() {
  return std::format("quorumd {} (commit {})", version::number(), version::commit());
}

command_spec version_command() {
  return {.name = "version",
          .summary = "print the version of this program, its commit and its libraries",
          .examples = {"quorumd version", "quorumd version --output json"},
          .run = run_version,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
