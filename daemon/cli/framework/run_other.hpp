#pragma once

#include "daemon/cli/framework/command_error.hpp"

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {

using added_variables = std::vector<std::pair<std::string, std::string>>;

/// This process's environment with further variables, as NAME=VALUE.
[[nodiscard]] std::vector<std::string> environment_with(const added_variables& variables);

/// Arguments or variables in the form that exec() takes.
class exec_list {
 public:
  explicit exec_list(std::vector<std::string> texts);
  exec_list(const exec_list&) = delete;
  exec_list& operator=(const exec_list&) = delete;

  [[nodiscard]] char* const* get() const { return pointers_.data(); }

 private:
  std::vector<std::string> texts_;
  std::vector<char*> pointers_;
};

/// Starts a program that may outlive this one, with the same standard streams and environment. Returns its process id.
[[nodiscard]] result<pid_t> start_other(const std::vector<std::string>& words);

} // namespace quorumd::cli
