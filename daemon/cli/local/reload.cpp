#include "coro/socket_name.hpp"
#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/command.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <format>
#include <string>

namespace quorumd::cli {
namespace {

/// The process that listens on the socket: the kernel knows it.
result<pid_t> process_behind(const std::string& path) {
  const auto failed = [&] {
    return error(config::exit_code::unavailable, std::format("{}: {}", path, std::strerror(errno)));
  };
  const coro::socket_name name(path);
  if (name.error()) return error(config::exit_code::unavailable, std::format("{}: {}", path, name.error().message()));
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return failed();
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  std::memcpy(at.sun_path, name.text().data(), name.text().size());
  ucred other{};
  socklen_t length = sizeof other;
  const bool known = ::connect(fd, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0 &&
                     ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &other, &length) == 0;
  const error why = failed();
  ::close(fd);
  if (!known) return why;
  return other.pid;
}

int run_reload(const invocation& in) {
  if (in.has("endpoint")) return complain(usage("reload: a node is found by its admin socket: --socket PATH"));
  if (!in.has("socket") && std::getenv("QUORUMD_DEV_DIR") != nullptr) // the default socket belongs to a real node
    return complain(usage("reload: under 'quorumd dev', name the member: --socket \"$QUORUMD_DEV_DIR/n1/admin.sock\""));
  const std::string path = in.text("socket", default_socket);
  if (path.empty()) return complain(usage("reload: --socket expects a path, and it is empty"));
  const auto process = process_behind(path);
  if (process.has_error()) return complain(process.error());
  if (::kill(*process, SIGHUP) != 0)
    return complain(error(config::exit_code::unavailable,
                          std::format("process {} cannot be told: {}. Run this as root or as the daemon's user",
                                      *process, std::strerror(errno))));
  return print(std::format(
      "process {} reads its configuration and certificates again; its log says what changed, and what was refused\n",
      *process));
}

} // namespace

command_spec reload_command() {
  return {.name = "reload",
          .summary = "let the node on this machine read its configuration and certificates again",
          .details =
              "It is sent SIGHUP, as by 'systemctl reload quorumd'. The node's log says what changed, what waits\n"
              "for a restart, and what was refused: then what was in force stays so. Changed certificates, keys\n"
              "and revocation lists are read within seconds without this command.",
          .examples = {"quorumd reload", "quorumd reload --socket /run/quorumd/admin.sock"},
          .run = run_reload,
          .common = {.timeout = false, .output = false}};
}

} // namespace quorumd::cli
