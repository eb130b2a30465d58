#include "daemon/server/process_lifecycle.hpp"

#include "config/exit_codes.hpp"
#include "daemon/telemetry/logging.hpp"

#include <csignal>
#include <cstdlib>
#include <format>

namespace quorumd::daemon {
namespace {

int code_of(coro::fatal_cause cause) {
  switch (cause) {
  case coro::fatal_cause::disk:
  case coro::fatal_cause::corruption: // the next start repairs the damage, or exits with the code for it
    break;
  case coro::fatal_cause::identity:
    return config::exit_code::identity;
  case coro::fatal_cause::version:
    return config::exit_code::version;
  }
  return config::exit_code::disk;
}

} // namespace

void process_lifecycle::announce(const config::settings& s, const wire::local_identity& self,
                                 const std::vector<client_listener>& bound) const {
  telemetry::info("ready", "ready: clients at {client_address}, peers at {peer_address}, admin socket {admin_socket}",
                  bound.front().at.text(), s.listen.peer.text(), s.listen.admin.string());
  if (!as_etcd_) return;
  const bool tls = s.tls.clients != config::tls_use::off;
  telemetry::info("etcd_version", "enabled capabilities for version {version}",
                  s.etcd.version.substr(0, s.etcd.version.rfind('.')));
  telemetry::info("etcd_published", "published {{Name:{member} ClientURLs:[{url}]} to cluster {cluster_id}", self.name,
                  config::url{s.advertise.client, tls}.text(), std::format("{:x}", self.cluster.value()));
  telemetry::info("etcd_published", "published local member to cluster through raft");
  telemetry::info("etcd_ready", "ready to serve client requests");
  for (const client_listener& l : bound)
    if (!l.only_metrics)
      telemetry::info("etcd_serving", "serving {}client requests on {address}", tls && !l.plain ? "" : "insecure ",
                      l.at.text());
}

int process_lifecycle::end(int code, int signal) const {
  if (!as_etcd_) return code;
  if (signal != 0) { // a container's first process survives this and exits with 0, as etcd does
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, signal);
    pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
    std::raise(signal);
  }
  return code == config::exit_code::ok ? 0 : 1;
}

void process_lifecycle::fatal(coro::fatal_cause cause, const std::string& reason) {
  telemetry::critical("fatal", "{error}", reason);
  std::_Exit(end(code_of(cause)));
}

} // namespace quorumd::daemon
