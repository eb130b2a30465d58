#include "config/etcd_flags.hpp"
#include "config/etcd_settings.hpp"
#include "config/host_limits.hpp"
#include "config/values.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"
#include "daemon/cli/local/srv_discovery.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/server/daemon.hpp"
#include "daemon/server/takeover/etcd_data_dir.hpp"
#include "daemon/server/version/version.hpp"
#include "daemon/telemetry/logging.hpp"
#include "wire/tls/authority.hpp"
#include "wire/tls/pem.hpp"

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <format>
#include <unistd.h>

namespace quorumd::cli {
namespace {

/// Makes the certificate, unless its folder has a usable one that has not expired. That one may be etcd's.
result<void> provide(const config::self_signed& wanted) {
  tls::context_options files;
  files.certificate = wanted.folder / "cert.pem";
  files.key = wanted.folder / "key.pem";
  if (const auto there = tls::context::load(files); there && (*there)->expires() > std::chrono::system_clock::now())
    return {};
  const auto made = tls::make_self_signed(wanted.hosts, wanted.valid);
  if (!made) return error(config::exit_code::configuration, made.error().what());
  std::error_code ignored; // an error shows when the files are written
  std::filesystem::create_directories(wanted.folder, ignored);
  std::string wrong = tls::write_file(files.key, made->key, true);
  if (wrong.empty()) wrong = tls::write_file(files.certificate, made->certificate, false);
  if (!wrong.empty()) return error(config::exit_code::configuration, wrong);
  return {};
}

constexpr int etcd_failure = 1;
constexpr int etcd_usage = 2;
constexpr const char* default_cluster = "default=http://localhost:2380";

template <class Error>
int fail_as_etcd(const Error& e, int code = etcd_failure) {
  (void)complain(e);
  return code;
}

void speak_json(const config::log_settings& s) {
  telemetry::set_up_log(s);
  speak_to_log();
}

/// The log goes to standard error, so this replaces that stream.
result<void> send_log_to(const std::string& outputs) {
  for (const std::string_view to : config::parts_of(outputs, ',')) {
    if (to == "default" || to == "stderr" || to == "stdout" || to == "systemd/journal") continue;
    const int file = ::open(std::string(to).c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (file < 0) return usage(std::format("--log-outputs: cannot open {}: {}", to, std::strerror(errno)));
    ::dup2(file, STDERR_FILENO);
    ::close(file);
    ::unsetenv("JOURNAL_STREAM"); // lines in a file need their time
    return {};
  }
  if (outputs.starts_with("stdout")) ::dup2(STDOUT_FILENO, STDERR_FILENO);
  return {};
}

storage::result<void> prepare_data(daemon::etcd_data_dir& directory, const config::etcd_flags& flags,
                                   const config::settings& s) {
  if (auto prepared = directory.prepare(s); !prepared) return prepared;
  directory.warn_if_alone();
  if (!flags.has("force-new-cluster") || (!directory.resumes() && !directory.imports())) return {};
  storage::posix_files files(storage::posix_files::owner::directory);
  coro::system_entropy entropy;
  if (const auto forced = node::force_new_cluster(files, entropy, s.node.data_dir, s.advertise.peer.text()); !forced)
    return forced.error();
  remark("this node is now the only member of a new cluster. Remove --force-new-cluster before the next start");
  return {};
}

int run_etcd(const invocation& in) {
  std::vector<std::string> words;
  for (std::size_t i = 0; i < in.argument_count(); ++i) words.push_back(in.argument(i));
  std::vector<std::string> environment;
  for (char** v = environ; *v != nullptr; ++v) environment.emplace_back(*v);
  auto flags = config::read_etcd_flags(words, environment);
  if (!flags) return fail_as_etcd(flags.error(), etcd_usage);
  if (flags->has("help")) return print(help_text(in.command()));

  const bool only_prints = flags->has("print-config") || flags->has("version");
  const std::string outputs = flags->text("log-outputs", flags->text("log-output"));
  const auto fail_early = [&](const auto& error) {
    if (!only_prints) (void)send_log_to(outputs);
    if (!only_prints && config::asks_for_json_log(*flags)) speak_json({.format = config::log_format::json});
    return fail_as_etcd(error);
  };
  const std::string founding_name = config::founding_name_of(*flags); // before the data directory overrides the flags
  daemon::etcd_data_dir directory(*flags, remark);
  if (only_prints)
    directory.name_cluster(*flags);
  else if (const auto planned = directory.plan(*flags); !planned)
    return fail_early(planned.error());
  const bool is_member = directory.resumes();
  if (is_member) directory.keep_name(*flags);
  if (!is_member && !flags->has("version")) {
    if (!flags->unless_member.empty()) return fail_as_etcd(config::mistakes(flags->unless_member), etcd_usage);
    if (flags->has("discovery-srv") && flags->text("initial-cluster", default_cluster) == default_cluster)
      if (const auto found = discover_members(*flags); !found) return fail_early(found.error());
  }
  auto own = config::translate(*flags, is_member, config::quorumd_variables(environ), config::this_host().memory_bytes);
  if (!own) return fail_early(own.error());
  own->settings.cluster.founding_name = founding_name;
  if (flags->has("version"))
    return print(std::format("etcd Version: {}\nGit SHA: {}\nThis is {}\n", own->settings.etcd.version,
                             version::commit(), version_text()));
  if (!only_prints)
    if (const auto sent = send_log_to(outputs); !sent) return fail_early(sent.error());
  if (!only_prints && own->settings.log.format == config::log_format::json) speak_json(own->settings.log);
  for (const std::string& note : flags->notes) remark(note);
  for (const std::string& note : own->notes) remark(note);
  if (only_prints) return print(own->yaml);
  if (const auto ready = prepare_data(directory, *flags, own->settings); !ready) return fail_as_etcd(ready.error());
  for (const config::self_signed& wanted : own->certificates)
    if (const auto made = provide(wanted); !made) return fail_as_etcd(made.error());
  return daemon::serve(own->settings, [&] { return config::result<config::settings>(own->settings); },
                       {.as_etcd = true});
}

} // namespace

command_spec etcd_command() {
  return {
      .name = "etcd",
      .summary = "run a node with etcd's flags, variables and configuration file",
      .arguments = {{"FLAG", true, true}},
      .details =
          "The program does the same under the name etcd. 'quorumd etcd --help' lists the flags of etcd 3.4 to\n"
          "3.7 and their effects. --print-config prints the equivalent quorumd.yaml. Variables QUORUMD_… override it.\n"
          "\n"
          "The node keeps its files in the folder quorumd of --data-dir. At its first start it takes the data of\n"
          "a snapshot named import.db there, of a restored folder member, or of a stopped etcd that was the only\n"
          "member. If the folder member is removed or replaced later, the node's files are set aside.\n"
          "\n"
          "As etcd, it is ready once it knows a leader, exits with 2 after a wrong flag and with 1 after other\n"
          "errors, and ends by the signal that stopped it.",
      .examples = {"quorumd etcd --data-dir /tmp/etcd", "quorumd etcd --config-file etcd.yml --print-config"},
      .run = run_etcd,
      .common = {.endpoints = false, .timeout = false, .output = false},
      .own_grammar = config::etcd_flags_help};
}

} // namespace quorumd::cli
