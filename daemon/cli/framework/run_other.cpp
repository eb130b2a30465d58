#include "daemon/cli/framework/run_other.hpp"

#include "config/exit_codes.hpp"

#include <algorithm>
#include <csignal>
#include <spawn.h>
#include <string_view>
#include <system_error>
#include <unistd.h>

namespace quorumd::cli {

std::vector<std::string> environment_with(const added_variables& variables) {
  std::vector<std::string> all;
  for (char** v = environ; *v != nullptr; ++v) {
    const std::string_view text(*v);
    const std::string_view name = text.substr(0, text.find('='));
    const bool replaced =
        std::any_of(variables.begin(), variables.end(), [&](const auto& p) { return p.first == name; });
    if (!replaced) all.emplace_back(text);
  }
  for (const auto& [name, value] : variables) all.push_back(name + "=" + value);
  return all;
}

exec_list::exec_list(std::vector<std::string> texts)
    : texts_(std::move(texts)) {
  for (std::string& t : texts_) pointers_.push_back(t.data());
  pointers_.push_back(nullptr);
}

result<pid_t> start_other(const std::vector<std::string>& words) {
  const exec_list arguments(words);
  pid_t pid = 0;
  posix_spawnattr_t how;
  ::posix_spawnattr_init(&how);
  sigset_t usual; // SIGPIPE, which this program ignores, must work in the other one
  ::sigemptyset(&usual);
  ::sigaddset(&usual, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&how, &usual);
  ::posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGDEF);
  const int failed = ::posix_spawnp(&pid, words.front().c_str(), nullptr, &how, arguments.get(), environ);
  ::posix_spawnattr_destroy(&how);
  if (failed != 0)
    return error(config::exit_code::usage, words.front() + ": " + std::generic_category().message(failed));
  return pid;
}

} // namespace quorumd::cli
