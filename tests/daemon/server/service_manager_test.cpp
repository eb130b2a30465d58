#include "daemon/telemetry/service_manager.hpp"

#include <doctest/doctest.h>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>

namespace service_manager_test {

using namespace std::chrono_literals;
using quorumd::telemetry::service_manager;

namespace {

/// Sets a variable of the environment while it lives.
class variable {
 public:
  variable(const char* name, const std::string& value)
      : name_(name) {
    ::setenv(name, value.c_str(), 1);
  }
  variable(const variable&) = delete;
  variable& operator=(const variable&) = delete;
  ~variable() { ::unsetenv(name_); }

 private:
  const char* name_;
};

/// The socket of systemd. A name that begins with @ is abstract: no file has it.
class notify_socket {
 public:
  explicit notify_socket(const std::string& name)
      : name_(name)
      , fd_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    REQUIRE(name.size() < sizeof at.sun_path);
    std::memcpy(at.sun_path, name.data(), name.size());
    if (name[0] == '@') at.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    REQUIRE(::bind(fd_, reinterpret_cast<const sockaddr*>(&at), size) == 0);
  }
  notify_socket(const notify_socket&) = delete;
  notify_socket& operator=(const notify_socket&) = delete;
  ~notify_socket() {
    ::close(fd_);
    if (name_[0] == '/') ::unlink(name_.c_str());
  }

  std::string next() {
    char text[512];
    const ssize_t n = ::recv(fd_, text, sizeof text, 0);
    return n < 0 ? "nothing" : std::string(text, static_cast<std::size_t>(n));
  }

 private:
  std::string name_;
  int fd_;
};

} // namespace

TEST_CASE("the service manager is told at a path and at an abstract address") {
  const std::string name = "quorumd-notify-" + std::to_string(::getpid());
  for (const std::string& address :
       {"/tmp/" + name, "@" + name, "/tmp/" + name + std::string(107 - 5 - name.size(), 'x')}) {
    CAPTURE(address);
    notify_socket systemd(address);
    const variable told("NOTIFY_SOCKET", address);
    service_manager manager;
    manager.extend_start(30s);
    CHECK(systemd.next() == "EXTEND_TIMEOUT_USEC=30000000");
    manager.ready("serving");
    CHECK(systemd.next() == "READY=1\nSTATUS=serving");
    manager.alive();
    CHECK(systemd.next() == "WATCHDOG=1");
    CHECK(systemd.next() == "nothing");
  }
}

TEST_CASE("without a service manager, or with an address that cannot be one, nothing happens") {
  service_manager().alive();
  for (const std::string& address : {std::string(), std::string("@"), std::string("relative"), std::string(200, '/')}) {
    const variable told("NOTIFY_SOCKET", address);
    service_manager().alive();
  }
}

TEST_CASE("the watchdog is the one of this process") {
  const service_manager manager;
  CHECK_FALSE(manager.watchdog_interval());
  const variable interval("WATCHDOG_USEC", "30000000");
  CHECK(manager.watchdog_interval() == 30s);
  {
    const variable parent("WATCHDOG_PID", std::to_string(::getppid()));
    CHECK_FALSE(manager.watchdog_interval());
  }
  const variable own("WATCHDOG_PID", std::to_string(::getpid()));
  CHECK(manager.watchdog_interval() == 30s);
  for (const char* const wrong : {"0", "", "soon", "5s", "99999999999999999999"}) {
    const variable bad("WATCHDOG_USEC", wrong);
    CHECK_FALSE(manager.watchdog_interval());
  }
}

TEST_CASE("a status cannot add an order for the service manager") {
  const std::string address = "@quorumd-status-" + std::to_string(::getpid());
  notify_socket systemd(address);
  const variable told("NOTIFY_SOCKET", address);
  service_manager().ready("a\nMAINPID=1");
  CHECK(systemd.next() == "READY=1\nSTATUS=a\\x0aMAINPID=1");
}

} // namespace service_manager_test
