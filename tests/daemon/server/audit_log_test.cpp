#include "daemon/server/audit_log.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>

TEST_CASE("audit log: a flood of refusals is counted, and pushes out no change") {
  const auto file = std::filesystem::temp_directory_path() / ("quorumd-audit-" + std::to_string(::getpid()));
  {
    quorumd::daemon::audit_log log({.file = file}, "n1");
    for (int i = 0; i < 5000; ++i) log.add({.action = "put", .missing = "a user"}, {});
    log.add({.action = "user add", .object = "a\"\n\xff", .user = "root"}, {});
  }
  int refused = 0;
  int omitted = 0;
  std::string other;
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    const std::string count = R"("action":"omit events","object":")";
    if (line.find("refused") != std::string::npos)
      ++refused;
    else if (const auto at = line.find(count); at != std::string::npos)
      omitted += std::stoi(line.substr(at + count.size()));
    else
      other += line;
  }
  std::filesystem::remove(file);
  CHECK(refused == 100);
  CHECK(omitted == 4900);
  CHECK(other == R"({"time":"1970-01-01T00:00:00.000Z","node":"n1","user":"root","action":"user add",)"
                 R"("object":"a\"\\x0a\\xff","outcome":"done"})");
}
