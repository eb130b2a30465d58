#include "tests/bench/rpc/processes.hpp"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <exception>

namespace quorumd::bench {
namespace {

constexpr int round_ms_max = 60'000;
constexpr std::size_t figures_max = 16;

template <class T>
void tell(int control, const T& value) {
  checked(::write(control, &value, sizeof value), "writing to the other process");
}

template <class T>
[[nodiscard]] bool hear(int control, T& value) {
  return ::read(control, &value, sizeof value) == sizeof value;
}

pid_t start_child(const std::function<void()>& body) {
  const pid_t parent = ::getpid();
  const auto child = static_cast<pid_t>(checked(::fork(), "starting a process"));
  if (child != 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max; // 1,000 connections exceed the usual soft limit
  ::setrlimit(RLIMIT_NOFILE, &files);
  try {
    body();
  } catch (const std::exception& e) {
    fail(e.what());
  }
  fail("a process of a round ended without a result");
}

void kill_child(pid_t child) {
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
}

} // namespace

void fail(const std::string& message) {
  std::fprintf(stderr, "bench_rpc: %s\n", message.c_str());
  ::_exit(1);
}

long checked(long result, const char* doing) {
  if (result >= 0) return result;
  const int error = errno;
  fail(std::string(doing) + ": " + std::strerror(error) + (error == EMFILE ? "; raise `ulimit -n` to 8192" : ""));
}

void rest() {
  for (;;) ::pause();
}

void server_side::ready(std::uint16_t port) const {
  tell(control_, port);
  for (char question = 0; hear(control_, question);) tell(control_, own_usage());
  rest();
}

client_side::client_side(int control, int results)
    : control_(control)
    , results_(results) {
  require(hear(control_, port_), "the server did not start");
}

usage client_side::server_usage() const {
  usage answer;
  tell(control_, '?');
  require(hear(control_, answer), "the server ended during a round");
  return answer;
}

void client_side::begin() {
  server_before_ = server_usage();
  client_before_ = own_usage();
  began_ = steady::now();
}

cost client_side::end() const {
  return {.seconds = std::chrono::duration<double>(steady::now() - began_).count(),
          .client = own_usage() - client_before_,
          .server = server_usage() - server_before_};
}

void client_side::finish(const figures& result) const {
  checked(::write(results_, result.data(), result.size() * sizeof(double)), "reporting a round");
  rest();
}

figures run_pair(const std::function<void(server_side&)>& server, const std::function<void(client_side&)>& client) {
  // Each end stays open in one process only, so the other end notices when that process fails.
  int control[2];
  checked(::socketpair(AF_UNIX, SOCK_SEQPACKET, 0, control), "creating a socket pair");
  const pid_t server_pid = start_child([&] {
    ::close(control[1]);
    server_side side(control[0]);
    server(side);
  });
  ::close(control[0]);
  int results[2];
  checked(::pipe(results), "creating a pipe");
  const pid_t client_pid = start_child([&] {
    client_side side(control[1], results[1]);
    client(side);
  });
  ::close(control[1]);
  ::close(results[1]);

  figures result(figures_max);
  pollfd answer{.fd = results[0], .events = POLLIN, .revents = 0};
  const bool in_time = ::poll(&answer, 1, round_ms_max) == 1;
  const ssize_t bytes = in_time ? ::read(results[0], result.data(), figures_max * sizeof(double)) : 0;
  ::close(results[0]);
  kill_child(client_pid); // first, because a client fails when its server ends
  kill_child(server_pid);
  require(in_time, "a round did not end within a minute");
  require(bytes > 0, "a round failed");
  result.resize(static_cast<std::size_t>(bytes) / sizeof(double));
  return result;
}

} // namespace quorumd::bench
