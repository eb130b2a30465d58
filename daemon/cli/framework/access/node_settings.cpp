#include "daemon/cli/framework/access/node_settings.hpp"

#include "config/exit_codes.hpp"
#include "config/host_limits.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/server/options.hpp"

#include <unistd.h>

#include <format>

namespace quorumd::cli {

std::vector<option_spec> node_options() {
  return {{"config", "FILE", option_kind::text, "the configuration file"},
          {"data-dir", "D", option_kind::text, "without a file: a cluster of one on loopback, with its data in D"},
          {"name", "NAME", option_kind::text, "this node's name (node.name)"},
          {"set", "KEY=VALUE", option_kind::text, "override a key of the configuration; may be repeated", true}};
}

result<settings_source> settings_of(const invocation& in, std::vector<std::string> set) {
  const std::string command(in.command().name);
  if (in.has("config") && in.has("data-dir"))
    return usage(std::format(
        "{}: use either --config or --data-dir. To override the file's directory, use --set node.data_dir=D", command));
  if (!in.has("config") && !in.has("data-dir"))
    return usage(std::format("{}: --config FILE or --data-dir D is missing", command));
  for (std::string& one : in.all("set")) set.push_back(std::move(one));
  if (in.has("name")) set.push_back("node.name=" + in.text("name"));
  if (in.has("join")) set.push_back("cluster.join=" + in.text("join"));
  const bool file = in.has("config");
  return settings_source([file, from = in.text(file ? "config" : "data-dir"), set = std::move(set),
                          variables = config::quorumd_variables(environ)] {
    const std::uint64_t memory = config::this_host().memory_bytes;
    return file ? config::load(from, set, variables, memory) : config::single_node(from, set, variables, memory);
  });
}

int complain(const config::mistakes& m) {
  for (const config::mistake& one : m.list()) complain(one.text());
  return config::exit_code::configuration;
}

int complain(const storage::error& e) {
  return complain(error(daemon::exit_code_of(e), e.message()));
}

} // namespace quorumd::cli
