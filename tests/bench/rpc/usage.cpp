#include "tests/bench/rpc/usage.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <atomic>
#include <ctime>

namespace quorumd::bench {
namespace {

std::atomic<std::uint64_t> system_call_count;
std::atomic<std::uint64_t> handled_count;
std::atomic<std::int64_t> waited_ns;
std::atomic<int> sending_socket{-1}; // a coro::stream does not show its descriptor

void count_call() {
  system_call_count.fetch_add(1, std::memory_order_relaxed);
}

void count_send(int socket) {
  count_call();
  sending_socket.store(socket, std::memory_order_relaxed);
}

double segments_sent(int socket) {
  // glibc's tcp_info ends before the kernel's, and <linux/tcp.h> conflicts with Asio's headers.
  struct {
    unsigned char earlier_fields[136];
    std::uint32_t tcpi_segs_out;
  } info{};
  socklen_t length = sizeof info;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &length) == 0 ? info.tcpi_segs_out : 0;
}

} // namespace

usage own_usage() {
  timespec cpu{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu);
  rusage r{};
  ::getrusage(RUSAGE_SELF, &r);
  return {.cpu_us = static_cast<double>(cpu.tv_sec) * 1e6 + static_cast<double>(cpu.tv_nsec) / 1e3,
          .switches = static_cast<double>(r.ru_nvcsw + r.ru_nivcsw),
          .peak_mib = static_cast<double>(r.ru_maxrss) / 1024,
          .system_calls = static_cast<double>(system_call_count),
          .packets = segments_sent(sending_socket),
          .handled = static_cast<double>(handled_count),
          .waited_us = static_cast<double>(waited_ns) / 1e3};
}

usage operator-(const usage& after, const usage& before) {
  return {.cpu_us = after.cpu_us - before.cpu_us,
          .switches = after.switches - before.switches,
          .peak_mib = after.peak_mib,
          .system_calls = after.system_calls - before.system_calls,
          .packets = after.packets - before.packets,
          .handled = after.handled - before.handled,
          .waited_us = after.waited_us - before.waited_us};
}

void count_handled(std::uint64_t messages) {
  handled_count += messages;
}

void count_wait(std::chrono::nanoseconds waited) {
  waited_ns += waited.count();
}

// The linker's option --wrap sends the calls of this program here, including those in quorumd's libraries and in Asio.
#define QUORUMD_COUNTED(type, name, parameters, arguments, count)                                                      \
  extern "C" type __real_##name parameters;                                                                            \
  extern "C" type __wrap_##name parameters {                                                                           \
    count;                                                                                                             \
    return __real_##name arguments;                                                                                    \
  }
// clang-format off
QUORUMD_COUNTED(ssize_t, send, (int s, const void* p, size_t n, int flags), (s, p, n, flags), count_send(s))
QUORUMD_COUNTED(ssize_t, sendmsg, (int s, const msghdr* m, int flags), (s, m, flags), count_send(s))
QUORUMD_COUNTED(ssize_t, recv, (int s, void* p, size_t n, int flags), (s, p, n, flags), count_call())
QUORUMD_COUNTED(ssize_t, recvmsg, (int s, msghdr* m, int flags), (s, m, flags), count_call())
QUORUMD_COUNTED(int, epoll_wait, (int e, epoll_event* p, int n, int ms), (e, p, n, ms), count_call())
QUORUMD_COUNTED(int, epoll_ctl, (int e, int op, int s, epoll_event* p), (e, op, s, p), count_call())
QUORUMD_COUNTED(int, timerfd_settime, (int t, int f, const itimerspec* a, itimerspec* b), (t, f, a, b), count_call())
// clang-format on

} // namespace quorumd::bench
