#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

namespace quorumd::client {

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

} // namespace quorumd::client
