#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/server/daemon.hpp"
#include "daemon/server/join_token.hpp"
#include "daemon/server/options.hpp"
#include "daemon/server/security.hpp"

#include <cstdlib>
#include <filesystem>
#include <format>
#include <vector>

namespace quorumd::cli {
namespace {

int refuse_start(const std::string& why) {
  return complain(error(config::exit_code::configuration, why));
}

/// Writes the files of the invitation, unless they exist. Returns the exit code.
int take_invitation(const invocation& in, const std::string& text, const config::settings& configured) {
  const auto token = daemon::join_token::parse(text);
  if (!token) return refuse_start("--token: expected the whole token that 'quorumd invite' printed");
  const daemon::invited_files files(configured.node.data_dir);
  const bool has_tls = !configured.tls.cert.empty();
  if (!has_tls && files.are_complete()) return config::exit_code::ok;
  if (!has_tls && token->has_more_rules)
    return refuse_start(
        "--token: the cluster uses tls.crl, tls.client_ca or other further rules for TLS. Copy a member's "
        "section tls into this node's configuration. The token then fills tls.ca, tls.cert and tls.key");
  const auto settings = (*settings_of(in, has_tls ? std::vector<std::string>() : files.settings(token->terms)))();
  if (settings.has_error()) return complain(settings.error());
  std::string wrong = daemon::accept_invitation(*token, *settings);
  if (wrong.empty() && !has_tls) wrong = files.keep(token->terms);
  return wrong.empty() ? config::exit_code::ok : refuse_start(std::format("--token: {}", wrong));
}

/// The terms also hold beside a configured certificate. Otherwise a mode that the file leaves out would become `off`.
int serve_invited(const invocation& in, const daemon::invited_files& files, const config::tls_settings& configured) {
  const auto terms = files.terms();
  if (!terms) return refuse_start(terms.error().what());
  const auto read =
      *settings_of(in, configured.cert.empty() ? files.settings(*terms) : files.modes(*terms, configured));
  const auto settings = read();
  return settings ? daemon::serve(*settings, read) : complain(settings.error());
}

/// Whether a restored member would serve the network without the TLS of its cluster. A backup has no certificates.
bool would_lose_tls(const config::settings& s) {
  std::error_code ignored; // the node cannot open a directory that cannot be searched
  return !daemon::uses_tls(s.tls) && std::filesystem::exists(s.node.data_dir / node::tls_expected_file, ignored) &&
         !daemon::exposures(s).empty();
}

int run_serve(const invocation& in) {
  const auto read = settings_of(in);
  if (read.has_error()) return complain(read.error());
  const auto settings = (*read)();
  if (settings.has_error()) return complain(settings.error());
  const char* const variable = std::getenv("QUORUMD_TOKEN");
  const std::string token = in.text("token", variable == nullptr ? "" : variable);
  if (!token.empty())
    if (const int code = take_invitation(in, token, *settings); code != config::exit_code::ok) return code;
  const daemon::invited_files files(settings->node.data_dir);
  const bool is_invited = settings->tls.cert.empty() ? files.exist() : files.are_complete();
  if (!is_invited && daemon::routes_lack_tls(*settings))
    return refuse_start("keyspaces.domains, and `https://` in keyspaces.ports, need tls.clients or a --token");
  if (is_invited) return serve_invited(in, files, settings->tls);
  if (!would_lose_tls(*settings)) return daemon::serve(*settings, *read);
  return refuse_start(std::format("this member was restored from a cluster with TLS, and would serve the network "
                                  "without TLS. If it was invited, copy the files tls-* from its old data directory. "
                                  "Otherwise give its configuration a section tls. To serve without TLS, remove {}",
                                  (settings->node.data_dir / node::tls_expected_file).string()));
}

std::vector<option_spec> serve_options() {
  std::vector<option_spec> all = node_options();
  all.push_back(
      {"join", "HOST:PORT", option_kind::text, "join the cluster that serves clients at this address (cluster.join)"});
  all.push_back(
      {"token", "TOKEN", option_kind::text, "get the CA and a certificate: see 'quorumd invite'; or QUORUMD_TOKEN"});
  return all;
}

} // namespace

command_spec serve_command() {
  return {
      .name = "serve",
      .summary = "run a node",
      .options = serve_options(),
      .details =
          "Runs until SIGTERM or SIGINT. Then it transfers the leadership and exits with 0.\n"
          "\n"
          "To join a cluster, run 'quorumd member add NAME=HOST:PORT' there, and start the new node with --join\n"
          "and an empty data directory. The node waits until it is added, and learns the other members from the\n"
          "cluster.\n"
          "\n"
          "Environment variables override the configuration file, and --set overrides both:\n"
          "QUORUMD_LISTEN_CLIENT is listen.client, and QUORUMD_CLUSTER_MEMBERS is n1=HOST:PORT,n2=HOST:PORT.\n"
          "\n"
          "SIGHUP reads the configuration again. log.level, admin.users, admin.groups, shutdown.grace, link and the\n"
          "files of tls and auth change at once. The log names other changes, which need a restart. If the file\n"
          "has a mistake, nothing changes.\n"
          "\n"
          "Exit codes:\n"
          "  70  the data directory belongs to another node or cluster, or is in use\n"
          "  71  the log or a snapshot is damaged\n"
          "  74  the disk failed\n"
          "  75  a name or an address in 'listen' did not appear within 30 s\n"
          "  76  the log or a snapshot needs another version of quorumd\n"
          "  78  the configuration has a mistake, or names something that cannot be used",
      .examples = {"quorumd serve --config /etc/quorumd/quorumd.yaml",
                   "quorumd serve --config n1.yaml --set raft.heartbeat=100ms --set log.level=debug",
                   "quorumd serve --data-dir /tmp/quorumd", "quorumd serve --config n4.yaml --join 10.0.0.1:2379"},
      .run = run_serve,
      .common = {.endpoints = false, .timeout = false, .output = false}};
}

} // namespace quorumd::cli
