#include "daemon/client/guard/exec_list.hpp"

#include <algorithm>
#include <string_view>
#include <unistd.h>

namespace quorumd::client {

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

} // namespace quorumd::client
