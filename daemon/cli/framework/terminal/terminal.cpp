#include "daemon/cli/framework/terminal/terminal.hpp"

#include "config/exit_codes.hpp"
#include "config/phrases/plain_line.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/redaction.hpp"
#include "daemon/telemetry/logging.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <format>

namespace quorumd::cli {
namespace {

// A global, because every part of the command line prints messages, and a process runs one command.
bool messages_are_json = false;
bool messages_are_logged = false;

} // namespace

bool print_part(std::string_view text, int& print_code) {
  while (!text.empty()) {
    const ssize_t n = ::write(STDOUT_FILENO, text.data(), text.size());
    if (n >= 0) {
      text.remove_prefix(static_cast<std::size_t>(n));
      continue;
    }
    if (errno == EINTR) continue;
    if (errno == EPIPE) {
      print_code = config::exit_code::ok;
      return false;
    }
    complain(std::format("cannot write to standard output: {}", std::strerror(errno)));
    print_code = config::exit_code::unavailable;
    return false;
  }
  print_code = config::exit_code::ok;
  return true;
}

int print(std::string_view text) {
  int code = config::exit_code::ok;
  if (!print_part(text, code)) return code;
  return config::exit_code::ok;
}

void speak_json(bool json) {
  messages_are_json = json;
}

void speak_to_log() {
  messages_are_logged = true;
}

bool speaks_json() {
  return messages_are_json;
}

void write_message(std::string line) {
  line = without_secret_keys(line);
  if (!line.ends_with('\n')) line += '\n';
  std::fwrite(line.data(), 1, line.size(), stderr);
  std::fflush(stderr);
}

void complain(std::string_view message) {
  if (messages_are_logged) return telemetry::critical("start_failed", "{error}", without_secret_keys(message));
  if (!messages_are_json) return write_message(std::format("quorumd: {}", phrases::plain_line(message)));
  write_message(json_writer().begin_object().text("error", message).end_object().take());
}

int complain(const error& e) {
  if (!messages_are_json) {
    complain(e.message());
    return e.exit_code();
  }
  json_writer w;
  w.begin_object().text("error", e.message()).number("exit_code", static_cast<std::uint64_t>(e.exit_code()));
  w.end_object();
  write_message(w.take());
  return e.exit_code();
}

void remark(std::string_view message) {
  if (messages_are_logged) return telemetry::warn("start_note", "{detail}", without_secret_keys(message));
  if (!messages_are_json) return write_message(std::format("quorumd: note: {}", phrases::plain_line(message)));
  write_message(json_writer().begin_object().text("note", message).end_object().take());
}

std::optional<std::size_t> output_columns() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return std::nullopt;
  return size.ws_col == 0 ? 80 : size.ws_col;
}

bool can_ask() {
  return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
}

bool says_yes(std::string_view question) {
  std::fprintf(stderr, "%s [y/N] ", phrases::plain_line(question).c_str());
  std::fflush(stderr);
  std::string answer;
  for (char c = 0; ::read(STDIN_FILENO, &c, 1) == 1 && c != '\n';)
    if (answer.size() <= std::strlen("yes")) answer += c;
  return answer == "y" || answer == "Y" || answer == "yes";
}

void read_from_terminal() {
  const int terminal = ::isatty(STDERR_FILENO) == 1 ? ::open("/dev/tty", O_RDONLY | O_CLOEXEC) : -1;
  if (terminal <= STDIN_FILENO) return;
  ::dup2(terminal, STDIN_FILENO);
  ::close(terminal);
}

result<std::string> read_input_piece() {
  std::array<char, 65536> buffer;
  for (;;) {
    const ssize_t n = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (n >= 0) return std::string(buffer.data(), static_cast<std::size_t>(n));
    if (errno != EINTR) return usage(std::format("cannot read standard input: {}", std::strerror(errno)));
  }
}

} // namespace quorumd::cli
