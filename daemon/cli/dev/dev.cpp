#include "consensus/types/number.hpp"
#include "daemon/cli/dev/dev_cluster.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/end_signals.hpp"
#include "daemon/client/guard/guarded_command.hpp"

#include <absl/strings/str_join.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <format>
#include <string>
#include <vector>

namespace quorumd::cli {
namespace {

/// These describe another cluster. A context would even win over QUORUMD_ENDPOINT, and send a test's writes there.
constexpr std::array variables_of_other_clusters{"QUORUMD_CONTEXT",
                                                 "QUORUMD_ENDPOINTS",
                                                 "QUORUMD_KEYSPACE",
                                                 "QUORUMD_CACERT",
                                                 "QUORUMD_CERT",
                                                 "QUORUMD_KEY",
                                                 "QUORUMD_INSECURE_SKIP_VERIFY",
                                                 "QUORUMD_USER",
                                                 "QUORUMD_PASSWORD",
                                                 "QUORUMD_JWT",
                                                 "ETCDCTL_DISCOVERY_SRV",
                                                 "ETCDCTL_CACERT",
                                                 "ETCDCTL_CERT",
                                                 "ETCDCTL_KEY",
                                                 "ETCDCTL_USER",
                                                 "ETCDCTL_PASSWORD",
                                                 "ETCDCTL_AUTH_JWT_TOKEN",
                                                 "ETCDCTL_DISCOVERY_SRV_NAME",
                                                 "ETCDCTL_INSECURE_TRANSPORT",
                                                 "ETCDCTL_INSECURE_SKIP_TLS_VERIFY"};

result<dev_options> dev_options_of(const invocation& in) {
  dev_options o{.members = in.count("members", 1), .set = in.all("set"), .skips_syncs = in.has("no-sync")};
  if (o.members > config::members_max)
    return usage(std::format("dev: --members expects at most {}", grouped(config::members_max)));
  for (const std::string& port : in.all("port")) {
    const std::uint64_t number = parse_number(port).value_or(0);
    if (number > UINT16_MAX) return usage(std::format("dev: --port expects 1 to 65535 and got {}", shown(port)));
    if (std::ranges::contains(o.client_ports, number)) return usage(std::format("dev: --port {} is given twice", port));
    o.client_ports.push_back(static_cast<std::uint16_t>(number));
  }
  if (o.client_ports.size() > o.members) return usage("dev: there are more ports than members. Raise --members");
  for (const std::string& one : o.set)
    for (const char* const own : {"node.", "cluster.", "advertise.", "listen.peer=", "listen.client=", "listen.admin="})
      if (one.starts_with(own))
        return usage(std::format(
            "dev: --set {}: 'dev' chooses names, directories and addresses itself. To choose them, use 'quorumd serve'",
            shown(one)));
  return o;
}

std::vector<std::string> client_endpoints_of(const dev_cluster& c) {
  std::vector<std::string> all;
  for (const member_process& m : c.members()) all.push_back(m.settings().listen.client.text());
  return all;
}

client::added_variables variables_for(const dev_cluster& c) {
  const std::string endpoints = absl::StrJoin(client_endpoints_of(c), ",");
  return {{"QUORUMD_ENDPOINT", endpoints}, {"ETCDCTL_ENDPOINTS", endpoints}, {"QUORUMD_DEV_DIR", c.directory()}};
}

/// Commands for a shell.
std::string dev_cluster_text(const dev_cluster& c) {
  std::string out;
  for (const char* const name : variables_of_other_clusters)
    if (std::getenv(name) != nullptr) out += std::format("unset {}\n", name);
  for (const auto& [name, value] : variables_for(c)) out += std::format("export {}={}\n", name, shell_word(value));
  return out;
}

std::string dev_cluster_json(const dev_cluster& c) {
  json_writer w;
  w.begin_object().texts("endpoints", client_endpoints_of(c)).bytes("directory", c.directory().native());
  w.key("members").begin_array();
  for (const member_process& m : c.members()) {
    w.begin_object().text("name", m.settings().node.name).text("endpoint", m.settings().listen.client.text());
    w.bytes("socket", m.settings().listen.admin.native())
        .number("pid", static_cast<std::uint64_t>(m.pid()))
        .end_object();
  }
  return w.end_array().end_object().line();
}

/// A signal ends the pause early.
void pause_for(std::chrono::milliseconds span) {
  ::poll(nullptr, 0, static_cast<int>(span.count()));
}

int serve_until_signal(dev_cluster& c, bool json) {
  if (const int code = print(json ? dev_cluster_json(c) : dev_cluster_text(c)); code != config::exit_code::ok)
    return code;
  remark(std::format("a throwaway cluster of {} is ready. Ctrl-C ends it and deletes its data",
                     counted(c.members().size(), "member")));
  for (; !asked_to_end(); pause_for(std::chrono::milliseconds(100)))
    if (!c.supervise() && !asked_to_end())
      return complain(error(config::exit_code::unavailable, "no member runs any more"));
  return config::exit_code::ok;
}

int serve_command_line(dev_cluster& c, const invocation& in) {
  std::vector<std::string> words;
  for (std::size_t i = 0; i < in.argument_count(); ++i) words.push_back(in.argument(i));
  for (const char* const name : variables_of_other_clusters) ::unsetenv(name);
  heed_signals(ctrl_c::is_for_child);
  client::guarded_command command(words, variables_for(c));
  for (; !command.has_ended(); pause_for(std::chrono::milliseconds(5))) {
    if (asked_to_end()) command.terminate(client::orphan_grace);
    c.supervise();
  }
  if (command.left_processes())
    remark("the command has left processes in the background. They run on without the cluster");
  const auto code = command.outcome();
  return code ? *code : complain(usage(std::format("{}: {}", words.front(), code.error().message())));
}

int run_dev_cluster(const invocation& in) {
  const auto options = dev_options_of(in);
  if (!options) return complain(options.error());
  heed_signals();
  dev_cluster cluster(*options);
  if (const auto started = cluster.start(); !started) return complain(started.error());
  if (options->skips_syncs) remark("the members skip syncs, so their latency says nothing about a real cluster");
  return in.argument_count() == 0 ? serve_until_signal(cluster, in.json()) : serve_command_line(cluster, in);
}

int run_dev(const invocation& in) {
  return end_like_child(run_dev_cluster(in)); // after the cluster is gone
}

} // namespace

command_spec dev_command() {
  return {.name = "dev",
          .summary = "run a throwaway cluster, for tests and for a laptop",
          .arguments = {{.name = "COMMAND", .optional = true, .repeated = true}},
          .options = {{"members", "1", option_kind::positive, "the number of members"},
                      {"port", "PORT", option_kind::positive,
                       "a client port instead of a free one; once for each member", true},
                      {"no-sync", "", option_kind::flag, "acknowledge writes without waiting for the disk"},
                      {"set", "KEY=VALUE", option_kind::text, "a key of the members' configuration; may be repeated",
                       true}},
          .details =
              "Starts the members on free ports of 127.0.0.1, with their data in TMPDIR or /tmp. It deletes all data\n"
              "when it ends, also after a kill.\n"
              "\n"
              "When the cluster serves, it runs COMMAND with the endpoints in QUORUMD_ENDPOINT and ETCDCTL_ENDPOINTS,\n"
              "and exits with its code. Variables that describe another cluster, such as QUORUMD_CONTEXT, are unset.\n"
              "Without COMMAND, it prints the variables, and runs until SIGINT or SIGTERM.\n"
              "\n"
              "The directory QUORUMD_DEV_DIR has each member's log, process id and admin socket: n1.log, n1.pid and\n"
              "n1/admin.sock. A member starts again two seconds after 'kill -9', and stays down after a plain 'kill'.",
          .examples = {"quorumd dev", "quorumd dev --port 2379", "quorumd dev --no-sync -- go test ./...",
                       "quorumd dev --members 3 -- bash", "quorumd dev --output json --set storage.quota_bytes=1GiB"},
          .run = run_dev,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
