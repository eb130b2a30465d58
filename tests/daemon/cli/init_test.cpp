#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"
#include "daemon/cli/local/member_files.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <unistd.h>

namespace quorumd::cli::init_test {
namespace {

std::string mistake_of(const std::vector<std::string>& members) {
  const auto made = make_member_files("demo", members, "d");
  REQUIRE(made.has_error());
  return made.error().message();
}

config::settings settings_in(const member_file& f) {
  const auto read = config::parse(f.text, "f");
  REQUIRE(read.has_value());
  return *read;
}

} // namespace

// Each file is a complete configuration, and all of them agree.
TEST_CASE("the files of a cluster on three machines") {
  const std::vector<std::string> members{"n1=10.0.0.1", "n2=node2.example", "n3=[fd00::3]:3380"};
  const auto made = make_member_files("demo", members, "d");
  REQUIRE(made.has_value());
  CHECK_FALSE(made->one_machine);
  REQUIRE(made->files.size() == 3);
  const config::settings first = settings_in(made->files[0]);
  CHECK(made->files[0].path == "d/n1.yaml");
  CHECK(first.node.name == "n1");
  CHECK(first.node.data_dir == "/var/lib/quorumd");
  CHECK(first.listen.client == config::address{"10.0.0.1", 2379});
  CHECK(first.cluster.members[1].peer == config::address{"node2.example", 2380});
  // A machine often resolves its own name to a loopback address.
  const config::settings second = settings_in(made->files[1]);
  CHECK(second.listen.peer == config::address{"0.0.0.0", 2380});
  CHECK(second.advertise.client == config::address{"node2.example", 2379});
  const config::settings third = settings_in(made->files[2]);
  CHECK(third.listen.peer == config::address{"fd00::3", 3380});
  CHECK(third.listen.client == config::address{"fd00::3", 3379});
  CHECK(third.cluster == first.cluster);
}

// To try a cluster, every member gets ports and a directory of its own.
TEST_CASE("the files of a cluster on one machine") {
  const std::vector<std::string> members{"n1=localhost", "n2=localhost", "null=localhost"};
  const auto made = make_member_files("demo", members, "a #folder");
  REQUIRE(made.has_value());
  CHECK(made->one_machine);
  const config::settings second = settings_in(made->files[1]);
  CHECK(second.advertise.client == config::address{"localhost", 12379});
  CHECK(second.listen.client == config::address{"127.0.0.1", 12379}); // not open to other machines
  CHECK(second.node.data_dir == std::filesystem::absolute("a #folder/n2"));
  CHECK(settings_in(made->files[2]).node.name == "null");
}

// An error is found before a file is written.
TEST_CASE("members that cannot form a cluster") {
  CHECK(mistake_of({"n1"}) == "init: expected NAME=HOST, such as n1=10.0.0.1, and got 'n1'");
  CHECK(mistake_of({"n1="}).starts_with("init: n1: expected HOST:PORT"));
  CHECK(mistake_of({"-n=h"}).starts_with("init: '-n' is not a member's name"));
  CHECK(mistake_of({"n1=http://10.0.0.1"}).ends_with(": an address has no http://: write 10.0.0.1"));
  CHECK(mistake_of({"n1=10.0.0.1", "n1=10.0.0.2"}) == "init: n1 is named twice");
  CHECK(mistake_of({"n1=10.0.0.1", "n2=10.0.0.1:3380"}).contains("on the same machine"));
  CHECK(mistake_of({"n1=10.0.0.1", "n2=localhost"}).contains("cannot reach localhost"));
  CHECK(mistake_of({"n1=0.0.0.0"}).contains("every interface"));
  CHECK(mistake_of({"n1=localhost:2380", "n2=localhost:2381"}).contains("at least 2 apart"));
  CHECK(mistake_of({"n1=10.0.0.1:1"}).contains("choose a higher one"));
}

// The command writes all files, and never replaces one.
TEST_CASE("init writes new files only") {
  const auto folder = std::filesystem::temp_directory_path() / ("quorumd-init-" + std::to_string(::getpid()));
  const auto run = [&](const std::string& second) {
    const auto parsed = parse_command_line(
        all_commands(), {"init", "--name", "demo", "n1=10.0.0.1", second, "--dir", folder.string(), "-w", "json"});
    const auto& in = std::get<invocation>(*parsed);
    return in.command().run(in);
  };
  CHECK(run("n2=10.0.0.2") == 0);
  CHECK(config::load(folder / "n1.yaml").has_value());
  CHECK(config::load(folder / "n2.yaml").has_value());
  CHECK(run("n3=10.0.0.3") == 64); // n1.yaml exists
  CHECK_FALSE(std::filesystem::exists(folder / "n3.yaml"));
  std::filesystem::remove_all(folder);
}

} // namespace quorumd::cli::init_test
