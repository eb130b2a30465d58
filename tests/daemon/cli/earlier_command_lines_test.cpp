#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace quorumd::cli::earlier_command_lines_test {
namespace {

std::vector<std::string> words_of(const std::string& line) {
  std::istringstream in(line);
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

std::string why_refused(const std::string& line) {
  const auto parsed = parse_command_line(all_commands(), words_of(line));
  return parsed.has_error() ? parsed.error().message() : std::string();
}

} // namespace

// earlier_command_lines.txt has a line for each command, followed by indented lines with its options.
TEST_CASE("every command line that an earlier version accepted is accepted") {
  std::ifstream file(QUORUMD_EARLIER_COMMAND_LINES);
  std::string command;
  std::size_t checked = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.front() == '#') continue;
    if (line.front() != ' ') {
      command = line;
      CHECK_MESSAGE(why_refused(command).empty(), command, ": ", why_refused(command));
      ++checked;
      continue;
    }
    std::istringstream options(line);
    for (std::string option; std::getline(options, option, ';');) {
      if (words_of(option).empty()) continue;
      const std::string all = command + " " + option;
      CHECK_MESSAGE(why_refused(all).empty(), all, ": ", why_refused(all));
      ++checked;
    }
  }
  CHECK(checked > 300);
}

} // namespace quorumd::cli::earlier_command_lines_test
