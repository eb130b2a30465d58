#include "daemon/telemetry/service_manager.hpp"

#include "config/phrases/plain_line.hpp"
#include "consensus/types/number.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <format>
#include <string_view>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace quorumd::telemetry {
namespace {

/// One datagram to $NOTIFY_SOCKET: a path, or a name in the abstract namespace, which begins with @.
void notify(std::string_view state) {
  const char* const variable = std::getenv("NOTIFY_SOCKET");
  if (variable == nullptr) return;
  const std::string_view name(variable);
  sockaddr_un to{};
  if (name.size() < 2 || name.size() >= sizeof to.sun_path || (name[0] != '/' && name[0] != '@')) return;
  to.sun_family = AF_UNIX;
  std::memcpy(to.sun_path, name.data(), name.size());
  if (name[0] == '@') to.sun_path[0] = '\0';
  // An abstract name has no end but that of the address.
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  ::sendto(fd, state.data(), state.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&to), size);
  ::close(fd);
}

} // namespace

void service_manager::ready(const std::string& status) {
  notify("READY=1\nSTATUS=" + phrases::plain_line(status));
}

void service_manager::reloading() {
  notify("RELOADING=1");
}

void service_manager::extend_start(std::chrono::microseconds by) {
  notify(std::format("EXTEND_TIMEOUT_USEC={}", by.count()));
}

void service_manager::stopping(std::chrono::microseconds at_most) {
  notify(std::format("STOPPING=1\nEXTEND_TIMEOUT_USEC={}", at_most.count()));
}

void service_manager::alive() {
  notify("WATCHDOG=1");
}

std::optional<std::chrono::microseconds> service_manager::watchdog_interval() const {
  const char* const interval = std::getenv("WATCHDOG_USEC");
  const auto microseconds = parse_number(interval == nullptr ? "" : interval);
  if (!microseconds || *microseconds == 0 || *microseconds > INT64_MAX) return std::nullopt;
  // The variables of a parent's watchdog are inherited, and are not for this process.
  if (const char* const pid = std::getenv("WATCHDOG_PID"); pid != nullptr)
    if (parse_number<pid_t>(pid) != ::getpid()) return std::nullopt;
  return std::chrono::microseconds(*microseconds);
}

watchdog::watchdog(service_manager& manager, std::vector<coro::loop*> loops)
    : manager_(manager)
    , loops_(std::move(loops))
    , answered_(std::make_shared<std::vector<std::atomic<std::uint64_t>>>(loops_.size())) {}

coro::task<void> watchdog::run_feeding(std::chrono::microseconds interval) {
  for (std::uint64_t round = 1;; ++round) {
    for (std::size_t i = 0; i < loops_.size(); ++i)
      loops_[i]->post([answered = answered_, i, round] { (*answered)[i].store(round); });
    co_await loops_.front()->timers().sleep_for(interval / 3);
    const bool all =
        std::all_of(answered_->begin(), answered_->end(), [round](const auto& a) { return a.load() == round; });
    if (all) manager_.alive();
  }
}

} // namespace quorumd::telemetry
