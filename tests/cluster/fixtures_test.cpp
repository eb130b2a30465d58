#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

// Data directories of earlier builds (fixtures/make). This build must open all of them.
namespace quorumd::testing::fixtures_test {
namespace {

/// The fixtures of single members or, according to their names, of clusters.
std::vector<std::filesystem::path> fixtures(bool of_clusters) {
  std::vector<std::filesystem::path> all;
  for (const auto& f : std::filesystem::directory_iterator(QUORUMD_FIXTURES)) {
    const std::string name = f.path().filename().string();
    if (f.path().extension() == ".gz" && name.ends_with("-cluster.tar.gz") == of_clusters) all.push_back(f.path());
  }
  std::sort(all.begin(), all.end());
  return all;
}

void unpack(const std::filesystem::path& fixture, const cluster& c) {
  const std::string command = "tar -xzf '" + fixture.string() + "' -C '" + c.folder() + "'";
  REQUIRE(std::system(command.c_str()) == 0);
}

void move_to(const std::string& from, const std::string& to) {
  std::filesystem::create_directories(to);
  std::filesystem::remove_all(to);
  std::filesystem::rename(from, to);
}

/// The first start of a later version upgrades the files. Those of 0.1.0 lack a note that all later versions write.
bool is_of_first_version(const std::string& data) {
  const std::filesystem::directory_iterator files(data);
  return std::none_of(begin(files), end(files),
                      [](const auto& f) { return f.path().filename().string().starts_with("wal.reached-"); });
}

} // namespace

TEST_CASE("data directories of earlier builds are opened") {
  REQUIRE(fixtures(false).size() >= 4);
  for (const std::filesystem::path& fixture : fixtures(false)) {
    INFO("fixture ", fixture.filename().string());
    cluster c("fixture", {.nodes = 1});
    unpack(fixture, c);
    move_to(c.folder() + "/data", c.data(0));
    const std::string exported = read_file(c.folder() + "/export.tsv");
    REQUIRE(exported.size() > 1'000'000);

    const bool first_version = is_of_first_version(c.data(0));
    const command_result looked = c.run({"recover", "--data-dir", c.data(0)});
    REQUIRE(looked.code == (first_version ? 76 : 0));
    REQUIRE((looked.errors.contains("'quorumd serve' upgrades")) == first_version);
    for (int round = 0; round < 2; ++round) {
      c.start(0);
      c.wait_healthy(0);
      if (round == 0 && fixture.string().ends_with("-users.tar.gz")) {
        REQUIRE(c.at(0, {"get", "key1", "--user", "ann:secret"}).code == 0);
        REQUIRE(c.at(0, {"get", "later1", "--user", "ann:secret"}).code == 2);
        REQUIRE(c.at(0, {"auth", "disable", "--user", "root:secret"}).code == 0);
      }
      if (fixture.string().contains("-timetable"))
        REQUIRE(c.at(0, {"settings"}).output.contains("n1=Mon-Fri 07:00-19:00 Europe/Berlin=80"));
      if (fixture.string().contains("-urls")) {
        const auto listed = c.run_other({"/usr/bin/env", "etcdctl", "--endpoints", c.endpoint(0), "member", "list"});
        REQUIRE(listed.output.contains("http://127.0.0.1:24380,unix://n1:1"));
      }
      if (fixture.string().contains("-copies"))
        for (const char* key : {"copy/a", "copy2/a"})
          REQUIRE(c.at(0, {"put", key, "2"}).errors.contains("read-only copy"));
      const command_result now = c.at(0, {"export", "--prefix", "k"});
      REQUIRE(now.code == 0);
      REQUIRE(exported.contains(now.output));
      REQUIRE(now.output.size() > 1'000'000);
      REQUIRE(c.at(0, {"export", "--prefix", "later"}).output.size() + now.output.size() == exported.size());
      REQUIRE(c.at(0, {"put", "new", "value"}).code == 0);
      REQUIRE(c.at(0, {"snapshot", "save", c.folder() + "/now.snap", "--force"}).code == 0);
      c.kill_all();
      REQUIRE(c.run({"inspect", "wal", c.data(0)}).code == 0);
      REQUIRE(c.run({"recover", "--data-dir", c.data(0)}).code == 0);
    }
    REQUIRE(std::filesystem::exists(c.data(0) + "/before-upgrade/identity") == first_version);
    REQUIRE(c.run({"snapshot", "status", c.folder() + "/now.snap"}).code == 0);
  }
}

// All three members were killed under load. Each starts from its own files, and one of them lagged far.
TEST_CASE("clusters of earlier builds have all that they acknowledged") {
  REQUIRE_FALSE(fixtures(true).empty());
  for (const std::filesystem::path& fixture : fixtures(true)) {
    INFO("fixture ", fixture.filename().string());
    cluster c("fixture");
    unpack(fixture, c);
    for (std::size_t i = 0; i < c.size(); ++i) move_to(c.folder() + "/data/" + c.node_name(i), c.data(i));
    std::vector<word> acknowledged;
    std::istringstream lines(read_file(c.folder() + "/export.tsv"));
    for (std::string line; std::getline(lines, line);) {
      const std::size_t tab = line.find('\t');
      acknowledged.push_back({line.substr(0, tab), line.substr(tab + 1)});
    }
    REQUIRE(acknowledged.size() > 1400);
    c.start_all();
    c.wait_all_healthy();
    c.check_all_hold(acknowledged);
    REQUIRE(c.anywhere({"get", "key1"}).code == 1); // it was deleted
    REQUIRE(c.anywhere({"put", "new", "value"}).code == 0);
    REQUIRE(c.anywhere({"status", "--verify"}).code == 0);
  }
}

} // namespace quorumd::testing::fixtures_test
