#include "daemon/server/version/version.hpp"

#include "daemon/cli/framework/grammar/commands.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"

namespace quorumd::cli {
namespace {

int run_version(const invocation& in) {
  std::string out = version_text();
  if (in.json()) {
    out.clear();
    json_writer(out).begin_object().text("version", version::number()).text("commit", version::commit()).end_object();
  }
  return print(out + "\n");
}

} // namespace

std::string version_text() {
  return std::string("quorumd ") + version::number() + " (commit " + version::commit() + ")";
}

command_spec version_command() {
  return {.name = "version",
          .summary = "print the version of this program and its commit",
          .examples = {"quorumd version", "quorumd version --output json"},
          .run = run_version,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
