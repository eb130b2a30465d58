#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/posix_files.hpp"
#include "tests/consensus/storage/temporary_directory.hpp"
#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/support/skip.hpp"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>

namespace {
/// The synced directories, with the kernel's names.
std::set<std::string> synced; // NOLINT
} // namespace

/// Replaces the C library's function, and calls the kernel.
extern "C" int fsync(int fd) {
  char path[4096] = {};
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  if (::readlink(link.c_str(), path, sizeof path - 1) > 0) synced.insert(path);
  return static_cast<int>(::syscall(SYS_fsync, fd));
}

namespace quorumd::storage::test::data_directory_test {

using quorumd::testing::memory_files;

namespace {

identity node_one() {
  return {.cluster = cluster_id(0xabc),
          .cluster_name = "demo",
          .node = node_id(1),
          .node_name = "n1",
          .incarnation = {},
          .created = false};
}

} // namespace

// The first start draws an incarnation, and later ones read it.
TEST_CASE("a data directory keeps its identity") {
  memory_files disk;
  counting_entropy random(1);
  incarnation drawn;
  {
    const auto d = data_directory::open(disk, "/data", node_one(), random);
    REQUIRE_MESSAGE(d.has_value(), d.error().message());
    CHECK((*d)->identity().created);
    drawn = (*d)->identity().incarnation;
    CHECK((*d)->wal_directory() == "/data/wal");
  }
  disk.crash(1, memory_files::loss::everything);
  const auto d = data_directory::open(disk, "/data", node_one(), random);
  REQUIRE(d.has_value());
  CHECK_FALSE((*d)->identity().created);
  CHECK((*d)->identity().incarnation == drawn);
  CHECK(read_identity(disk, "/data")->node_name == "n1");
}

// A wiped directory gets another incarnation.
TEST_CASE("two directories have different incarnations") {
  memory_files disk;
  counting_entropy random(1);
  const auto a = data_directory::open(disk, "/a", node_one(), random);
  const auto b = data_directory::open(disk, "/b", node_one(), random);
  CHECK((*a)->identity().incarnation != (*b)->identity().incarnation);
}

// The configuration names the wrong directory.
TEST_CASE("the directory of another cluster or node is refused by name") {
  memory_files disk;
  counting_entropy random(1);
  REQUIRE(data_directory::open(disk, "/data", node_one(), random).has_value());
  identity other = node_one();
  other.node = node_id(2);
  other.node_name = "n2";
  auto d = data_directory::open(disk, "/data", other, random);
  REQUIRE(d.has_error());
  CHECK(d.error().code == error_code::foreign);
  CHECK(d.error().message().contains("'n1'"));
  CHECK(d.error().message().contains("'n2'"));
  other = node_one();
  other.cluster = cluster_id(0xdef);
  d = data_directory::open(disk, "/data", other, random);
  REQUIRE(d.has_error());
  CHECK(d.error().message().contains("0000000000000abc"));
}

// The node does not take over a user's home directory. If the identity is lost, it draws no new one for existing data.
TEST_CASE("a directory that holds something else is refused") {
  memory_files disk;
  counting_entropy random(1);
  REQUIRE(disk.make_directory("/data/wal").has_value());
  const auto d = data_directory::open(disk, "/data", node_one(), random);
  REQUIRE(d.has_error());
  CHECK(d.error().code == error_code::foreign);
  CHECK(d.error().message().contains("'wal'"));
}

TEST_CASE("a new directory may hold the member's admin socket, and nothing that only looks like one") {
  const auto opens = [](const std::string& socket, std::initializer_list<std::string> files) {
    memory_files disk;
    counting_entropy random(1);
    for (const std::string& name : files) {
      REQUIRE(disk.make_directory(parent_of("/data/" + name)).has_value());
      REQUIRE(disk.open("/data/" + name, file_system::mode::create).has_value());
    }
    return data_directory::open(disk, "/data", node_one(), random, {}, socket).has_value();
  };
  CHECK(opens("a.sock", {"a.sock", "a.sock.lock"}));
  CHECK(opens("run/a.sock", {"run/a.sock", "run/a.sock.lock"}));
  CHECK_FALSE(opens("run/a.sock", {"run/a.sock", "run/notes"}));
  CHECK_FALSE(opens("a.sock", {"Cargo.lock"}));
  CHECK_FALSE(opens("a.sock", {"db/x", "db.lock"}));
  CHECK_FALSE(opens("../run/a.sock", {"a.sock", "a.sock.lock"}));
}

TEST_CASE("a damaged identity is refused at every byte") {
  memory_files whole;
  counting_entropy random(1);
  REQUIRE(data_directory::open(whole, "/data", node_one(), random).has_value());
  const std::size_t bytes = whole.contents("/data/identity").size();
  for (std::size_t at = 0; at < bytes; ++at) {
    auto disk = whole.copy();
    disk->flip("/data/identity", at, std::byte{0x04});
    const auto d = data_directory::open(*disk, "/data", node_one(), random);
    REQUIRE(d.has_error());
    CHECK(d.error().code == error_code::corrupt);
  }
}

// A crash may interrupt the creation of the directory.
TEST_CASE("a crash at every operation of the creation leaves a directory that can be opened") {
  for (std::uint64_t at = 1; at < 10; ++at)
    for (std::uint64_t seed = 1; seed < 8; ++seed) {
      memory_files disk;
      counting_entropy random(seed);
      disk.set_hook([at](const memory_files::operation& o) {
        return o.changes() && o.number >= at ? memory_files::fault::freeze : memory_files::fault::none;
      });
      incarnation told;
      if (const auto d = data_directory::open(disk, "/data", node_one(), random)) told = (*d)->identity().incarnation;
      disk.set_hook({});
      disk.crash(seed);
      const auto d = data_directory::open(disk, "/data", node_one(), random);
      REQUIRE_MESSAGE(d.has_value(), d.error().message());
      if (told) CHECK((*d)->identity().incarnation == told);
    }
}

// An operator emptied or removed the log of a member in the hope of a fresh start. The member would start with its old
// incarnation and without its votes.
TEST_CASE("a member whose log was removed is refused, unless the log has never begun") {
  memory_files disk;
  counting_entropy random(1);
  const auto open_all = [&](memory_files& d) -> result<void> {
    const auto directory = data_directory::open(d, "/data", node_one(), random);
    if (!directory) return directory.error();
    auto log = wal::open(d, (*directory)->wal_directory(), small_options(), random);
    if (!log) return log.error();
    return {};
  };
  // If the creation was interrupted before the log began, the next start begins it.
  REQUIRE(data_directory::open(disk, "/data", node_one(), random).has_value());
  REQUIRE(open_all(disk).has_value());
  REQUIRE(open_all(disk).has_value());
  const auto remove = [](memory_files& d, const std::string& start) {
    for (const std::string& path : d.paths())
      if (path.starts_with(start)) REQUIRE(d.remove(path).has_value());
  };
  SUBCASE("only the log is missing") {
    remove(disk, "/data/wal/");
  }
  SUBCASE("everything that names the log is missing") {
    remove(disk, "/data/wal");
  }
  const auto refused = open_all(disk);
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == error_code::corrupt);
  CHECK(refused.error().message().contains("/data/wal"));
  CHECK(refused.error().message().contains("treat this member as lost"));
}

// Two daemons would destroy the directory.
TEST_CASE("a second daemon on the directory is refused, with the first one's pid") {
  temporary_directory dir;
  posix_files fs;
  counting_entropy random(1);
  const std::string path = dir.path() + "/deep/data";
  {
    const auto first = data_directory::open(fs, path, node_one(), random);
    REQUIRE_MESSAGE(first.has_value(), first.error().message());
    const auto second = data_directory::open(fs, path, node_one(), random);
    REQUIRE(second.has_error());
    CHECK(second.error().code == error_code::locked);
    CHECK(second.error().message().contains("pid " + std::to_string(::getpid())));
  }
  CHECK(data_directory::open(fs, path, node_one(), random).has_value());
}

TEST_CASE("a write past the page cache is read back, and never passes over unsynced changes") {
  temporary_directory dir;
  posix_files fs;
  alignas(4096) std::array<std::byte, 8192> blocks{};
  const auto f = fs.open(dir.path() + "/log", file_system::mode::create).value();
  REQUIRE(f->write(0, blocks).has_value());
  CHECK_FALSE(f->write_through(0, blocks).value());
  REQUIRE(f->sync().has_value());
  const auto block = std::span(blocks).first(4096);
  std::ranges::fill(block, std::byte{7});
  const bool is_written = f->write_through(4096, block).value(); // the file system decides
  REQUIRE(read_exactly(*f, 0, blocks).has_value());
  CHECK(blocks[4095] == std::byte{0});
  CHECK(blocks[4096] == std::byte{is_written ? std::uint8_t{7} : std::uint8_t{0}});
  CHECK_FALSE(f->write_through(1, block).value()); // as on a device with larger blocks
  CHECK_FALSE(f->write_through(0, block).value());
}

// The real file system has the same guarantees as the one in memory.
TEST_CASE("real files satisfy the interface's contract") {
  temporary_directory dir;
  posix_files fs;
  const std::string path = dir.path() + "/f";
  CHECK(fs.open(path, file_system::mode::read).error().code == error_code::not_found);
  CHECK(fs.remove(path).error().code == error_code::not_found);
  {
    auto f = fs.open(path, file_system::mode::create);
    REQUIRE(f.has_value());
    CHECK(fs.open(path, file_system::mode::create).error().code == error_code::exists);
    const std::vector<std::byte> bytes(10, std::byte{7});
    REQUIRE((*f)->write(5, bytes).has_value());
    CHECK(*(*f)->size() == 15);
    std::vector<std::byte> into(20);
    CHECK(*(*f)->read(3, into) == 12);
    CHECK(into[0] == std::byte{0});
    CHECK(into[2] == std::byte{7});
    REQUIRE((*f)->allocate(4096).has_value());
    CHECK(*(*f)->size() == 4096);
    REQUIRE((*f)->truncate(1).has_value());
    REQUIRE((*f)->sync().has_value());
  }
  REQUIRE(fs.rename(path, dir.path() + "/g").has_value());
  REQUIRE(fs.sync_directory(dir.path()).has_value());
  CHECK(*fs.list(dir.path()) == std::vector<std::string>{"g"});
  CHECK(*fs.free_bytes(dir.path()) > 0);
  CHECK(read_small_file(fs, dir.path() + "/g", 0).error().code == error_code::corrupt);
}

// After root runs a recovery by hand, the service's own user must be able to open all files.
TEST_CASE("files that root creates in a user's directory belong to that user") {
  if (::geteuid() != 0) return testing::skip("only root can give files away");
  const temporary_directory dir;
  constexpr uid_t user = 4711;
  REQUIRE(::chown(dir.path().c_str(), user, user) == 0);
  posix_files fs(posix_files::owner::directory);
  const auto owner_of = [&](const std::string& name) {
    struct stat s{};
    REQUIRE(::stat((dir.path() + name).c_str(), &s) == 0);
    CHECK(s.st_uid == s.st_gid);
    return s.st_uid;
  };
  REQUIRE(fs.make_directory(dir.path() + "/wal/deep").has_value());
  REQUIRE(fs.open(dir.path() + "/wal/deep/new", file_system::mode::create).has_value());
  REQUIRE(fs.open(dir.path() + "/written", file_system::mode::truncate).has_value());
  REQUIRE(fs.lock(dir.path() + "/LOCK").has_value());
  for (const char* name : {"/wal", "/wal/deep", "/wal/deep/new", "/written", "/LOCK"}) CHECK(owner_of(name) == user);

  // An existing file keeps its owner, and links are not followed.
  posix_files plain;
  REQUIRE(plain.open(dir.path() + "/roots", file_system::mode::create).has_value());
  REQUIRE(fs.open(dir.path() + "/roots", file_system::mode::truncate).has_value());
  CHECK(owner_of("/roots") == 0);
  REQUIRE(::symlink("roots", (dir.path() + "/link").c_str()) == 0);
  CHECK(fs.open(dir.path() + "/link", file_system::mode::truncate).has_error());
  CHECK(fs.open(dir.path() + "/roots", file_system::mode::create).error().code == error_code::exists);
}

// After a power cut, a directory is lost if its name in the parent was not durable.
TEST_CASE("every directory that is created is durable in its parent") {
  const temporary_directory dir;
  posix_files fs;
  synced.clear();
  REQUIRE(fs.make_directory(dir.path() + "/a/b/c").has_value());
  CHECK(synced == std::set<std::string>{dir.path(), dir.path() + "/a", dir.path() + "/a/b"});
  synced.clear();
  REQUIRE(fs.make_directory(dir.path() + "/a/b/c").has_value());
  CHECK(synced.empty());
}

} // namespace quorumd::storage::test::data_directory_test
