#include "config/etcd_settings.hpp"
#include "daemon/server/takeover/etcd_data_dir.hpp"
#include "tests/consensus/storage/temporary_directory.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

// tests/clients starts the program on directories of the real etcd. These cases need only the pairing.

namespace quorumd::daemon {
namespace {

namespace fs = std::filesystem;

struct etcd_folder {
  enum class start : std::uint8_t { begins, resumes, refused };

  /// Plans and prepares a start. The node then leaves its log, as a real one would.
  start start_node() {
    const std::vector<std::string> words{"--data-dir", root};
    config::etcd_flags flags = config::read_etcd_flags(words, {}).value();
    etcd_data_dir directory(flags, [this](std::string_view note) { said += note; });
    if (const auto planned = directory.plan(flags); !planned) {
      said += planned.error().message();
      return start::refused;
    }
    directory.prepare(config::translate(flags, directory.resumes()).value().settings).value();
    fs::create_directories(root / "quorumd/wal");
    return directory.resumes() ? start::resumes : start::begins;
  }
  [[nodiscard]] bool has_said(std::string_view text) const { return said.contains(text); }

  storage::test::temporary_directory folder;
  const fs::path root = fs::path(folder.path()) / "data";
  std::string said;
};

using start = etcd_folder::start;

} // namespace

TEST_CASE("takeover: a new node gets a folder 'member', and resumes beside it") {
  etcd_folder d;
  CHECK(d.start_node() == start::begins);
  CHECK(fs::exists(d.root / "member/snap/db"));
  CHECK(d.start_node() == start::resumes);
  CHECK(d.said.empty());
}

TEST_CASE("takeover: a node is set aside when 'member' leaves, and comes back with it") {
  etcd_folder d;
  d.start_node();
  std::ofstream(d.root / "quorumd/wal/first") << "data";
  fs::rename(d.root / "member", d.root / "member.kept");
  CHECK(d.start_node() == start::begins);
  CHECK(fs::exists(d.root / "quorumd.old/wal/first"));
  CHECK(d.has_said("the folder 'member' was removed"));

  fs::remove_all(d.root / "member");
  fs::rename(d.root / "member.kept", d.root / "member");
  CHECK(d.start_node() == start::resumes);
  CHECK(fs::exists(d.root / "quorumd/wal/first"));
}

TEST_CASE("takeover: an earlier copy of 'member' is refused, because it does not bring earlier data") {
  etcd_folder d;
  d.start_node();
  fs::copy(d.root / "member", d.root / "member.copy", fs::copy_options::recursive);
  d.start_node();
  fs::remove_all(d.root / "member");
  fs::rename(d.root / "member.copy", d.root / "member");
  CHECK(d.start_node() == start::refused);
  CHECK(d.has_said("is an earlier copy"));
}

TEST_CASE("takeover: 'member' without its node is refused") {
  etcd_folder d;
  d.start_node();
  d.start_node();
  fs::remove_all(d.root / "quorumd");
  CHECK(d.start_node() == start::refused);
  CHECK(d.has_said("Bring that folder here too"));
}

} // namespace quorumd::daemon
