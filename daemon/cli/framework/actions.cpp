#include "daemon/cli/framework/actions.hpp"

#include "daemon/cli/framework/escapes.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace quorumd::cli {
namespace {

/// Splits `show|transfer` into its words.
std::vector<std::string_view> action_words(std::string_view words) {
  std::vector<std::string_view> out;
  for (std::size_t at = 0; at <= words.size();) {
    const std::size_t end = std::min(words.find('|', at), words.size());
    out.push_back(words.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

} // namespace

error no_such_action(const command_spec& command, std::string_view word) {
  const std::vector<std::string_view> words = action_words(command.arguments.front().name);
  std::string all;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i != 0) all += i + 1 == words.size() ? " or " : ", ";
    all += words[i];
  }
  return usage(std::string(command.name) + ": expected " + all + ", and got " + shown(word) + suggestion(word, words) +
               " (see 'quorumd help " + std::string(command.name) + "')");
}

} // namespace quorumd::cli
