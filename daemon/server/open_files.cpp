#include "daemon/server/open_files.hpp"

#include "daemon/api/client_port.hpp"
#include "daemon/server/options.hpp"
#include "daemon/telemetry/logging.hpp"

#include <sys/resource.h>

#include <algorithm>

namespace quorumd::daemon {
namespace {

constexpr std::uint64_t per_loop = 3;
/// Files of the process itself: standard streams, locks, listening sockets, segments of the log, snapshots, and name
/// look-ups.
constexpr std::uint64_t of_the_process = 45;
/// Files for each member: a stream, a second connection attempt, a snapshot that is sent, and one for a new member.
constexpr std::uint64_t per_member = 4;
constexpr std::uint64_t members_least = 3;

/// Default maximum. An operator can raise it; each client takes some kilobytes.
constexpr std::uint64_t default_clients_most = 20'000;
constexpr std::uint64_t memory_per_client = 64 * config::kib;
constexpr std::uint64_t clients_least = 4;

std::uint64_t count(rlim_t n) {
  constexpr std::uint64_t endless = std::uint64_t{1} << 30;
  return n == RLIM_INFINITY ? endless : std::min<std::uint64_t>(n, endless);
}

} // namespace

std::uint64_t raise_open_files() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return 0;
  const rlimit most{files.rlim_max, files.rlim_max};
  return count(::setrlimit(RLIMIT_NOFILE, &most) == 0 ? files.rlim_max : files.rlim_cur);
}

std::uint64_t open_files_possible() {
  rlimit files{};
  return ::getrlimit(RLIMIT_NOFILE, &files) == 0 ? count(files.rlim_max) : 0;
}

file_shares share_files(const config::settings& s, std::uint64_t possible) {
  const api::client_port::options port;
  const std::uint64_t kept = port.local_clients_more + port.health_clients_more + api::client_port::closing_max +
                             (s.listen.has_metrics() ? api::client_port::metrics_connections_max : 0);
  file_shares f;
  f.possible = possible;
  f.strangers = static_cast<std::size_t>(std::clamp<std::uint64_t>(possible / 16, 8, 64));
  f.own = of_the_process + per_loop * loops_of(s) +
          per_member * std::max<std::uint64_t>(s.cluster.members.size(), members_least) + kept + f.strangers;
  const std::uint64_t memory = s.runtime.memory_limit();
  const std::uint64_t usual =
      memory == 0 ? default_clients_most : std::min(default_clients_most, memory / memory_per_client);
  const std::uint64_t wanted = s.limits.clients_max != 0 ? s.limits.clients_max : usual;
  f.clients = std::min(wanted, std::max(possible - std::min(possible, f.own), clients_least));
  return f;
}

void tell_of_files(const config::settings& s, const file_shares& f) {
  if (f.clients_cut(s))
    telemetry::warn(
        "clients_limited",
        "limits.clients_max is {clients_max} and needs {needed_files} open files, but this process may open "
        "{files_max}. So it serves at most {clients} "
        "clients at a time. Raise the limit (LimitNOFILE in the unit, ulimit -Hn), or lower limits.clients_max",
        s.limits.clients_max, s.limits.clients_max + f.own, f.possible, f.clients);
  else
    telemetry::info("client_capacity",
                    "serving up to {clients} clients at a time, with a limit of {files_max} open files", f.clients,
                    f.possible);
  if (f.possible < f.own + clients_least)
    telemetry::warn("too_few_files",
                    "this process may open {files_max} files, but needs {needed_files}. Raise the limit (LimitNOFILE "
                    "in the unit, ulimit -Hn). "
                    "Otherwise the process may have to stop",
                    f.possible, f.own + clients_least);
}

} // namespace quorumd::daemon
