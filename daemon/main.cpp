#include "daemon/cli/framework/grammar/commands.hpp"

#include <string>
#include <utility>
#include <vector>

int main(int argc, char** argv) {
  std::vector<std::string> words(argv + (argc > 0 ? 1 : 0), argv + argc);
  if (argc > 0 && ("/" + std::string(argv[0])).ends_with("/etcd")) words.insert(words.begin(), "etcd");
  return quorumd::cli::run(quorumd::cli::all_commands(), std::move(words));
}
