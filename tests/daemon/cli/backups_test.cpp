#include "consensus/storage/new_file.hpp"
#include "consensus/storage/posix_files.hpp"
#include "daemon/cli/cluster/backup_folder.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

namespace quorumd::cli::backups_test {
namespace {

using namespace std::chrono_literals;

struct scratch_directory {
  scratch_directory() {
    std::string made = "/tmp/quorumd-backups-XXXXXX";
    REQUIRE(::mkdtemp(made.data()) != nullptr);
    path = made;
  }
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;
  ~scratch_directory() { std::filesystem::remove_all(path); }
  std::string path;
};

} // namespace

TEST_CASE("backups have names by date, and only the oldest of the same cluster are outdated") {
  const dated_backups demo("demo");
  const std::chrono::sys_seconds at = std::chrono::sys_days(std::chrono::year(2026) / 12 / 22) + 17h + 3min + 5s;
  CHECK(demo.name(at) == "demo-20261222T170305Z.snap");
  const std::vector<std::string> names{
      demo.name(at + 48h),          demo.name(at),       demo.name(at + 24h),     dated_backups("demo-2").name(at),
      dated_backups("de").name(at), "demo-of-mine.snap", demo.name(at) + ".part", "demo-20261222T17030xZ.snap"};
  CHECK(demo.before(names, demo.name(at + 48h)) == std::vector{demo.name(at + 24h), demo.name(at)});
  CHECK(demo.before(names, demo.name(at + 24h)) == std::vector{demo.name(at)});
  CHECK(demo.before(names, demo.name(at)).empty());
}

TEST_CASE("a new file gets its name when it is complete, and otherwise leaves nothing") {
  const scratch_directory dir;
  storage::posix_files files;
  const std::string name = dir.path + "/backup.snap";
  {
    auto given_up = storage::new_file::create(files, dir.path);
    REQUIRE(given_up.has_value());
    REQUIRE((*given_up)->append("half").has_value());
    CHECK(files.open((*given_up)->path(), storage::file_system::mode::read).has_value());
    CHECK_FALSE(std::filesystem::exists(name));
  }
  CHECK(files.list(dir.path)->empty());
  for (const std::string content : {"first", "the second"}) {
    auto whole = storage::new_file::create(files, dir.path);
    REQUIRE(whole.has_value());
    REQUIRE((*whole)->append(content).has_value());
    REQUIRE((*whole)->publish(name).has_value());
    CHECK(std::filesystem::file_size(name) == content.size());
  }
  CHECK(*files.list(dir.path) == std::vector<std::string>{"backup.snap"});
  CHECK(storage::new_file::create(files, dir.path + "/missing").has_error());
}

} // namespace quorumd::cli::backups_test
