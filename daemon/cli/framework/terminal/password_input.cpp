#include "daemon/cli/framework/terminal/password_input.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/kv/command.hpp"

#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <format>

namespace quorumd::cli {
namespace {

constexpr std::size_t password_bytes_max = kv::request_bytes_max;

/// Hides the typed letters while this object exists.
class silent_terminal {
 public:
  silent_terminal() {
    if (::tcgetattr(STDIN_FILENO, &before_) != 0) return;
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    changed_ = ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent) == 0;
  }
  silent_terminal(const silent_terminal&) = delete;
  silent_terminal& operator=(const silent_terminal&) = delete;
  ~silent_terminal() {
    if (!changed_) return;
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
    std::fputc('\n', stderr);
  }

 private:
  termios before_{};
  bool changed_ = false;
};

/// The prompt appears only on a terminal, and only once nothing that is typed can be shown or lost.
std::string read_silently(const std::string& prompt) {
  const silent_terminal silent;
  if (can_ask()) std::fputs(prompt.c_str(), stderr);
  std::string line;
  for (char c = 0; ::read(STDIN_FILENO, &c, 1) == 1 && c != '\n' && line.size() <= password_bytes_max;) line += c;
  return line;
}

} // namespace

named_user parse_user(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) return {.name = std::string(text), .password = {}};
  return {.name = std::string(text.substr(0, colon)),
          .password = std::string(text.substr(colon + 1)),
          .has_password = true};
}

result<std::string> read_password(std::string_view of) {
  std::string password = read_silently(std::format("Password of {}: ", shown(of)));
  if (password.size() > password_bytes_max)
    return usage(std::format("the password of {} is longer than {} bytes", shown(of), grouped(password_bytes_max)));
  if (password.empty())
    return usage(std::format("the password of {} is missing: write NAME:PASSWORD, set QUORUMD_PASSWORD, or give it on "
                             "standard input if nothing else comes there",
                             shown(of)));
  return password;
}

result<std::string> read_new_password(std::string_view of) {
  auto password = read_password(of);
  if (password.has_value() && can_ask() && read_silently("The same password again: ") != *password)
    return usage("the two passwords differ, so nothing was changed");
  return password;
}

} // namespace quorumd::cli
