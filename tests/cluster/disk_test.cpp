#include "consensus/storage/wal_format.hpp"
#include "tests/cluster/cluster.hpp"
#include "tests/cluster/small_disks.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <format>
#include <fstream>
#include <iterator>
#include <random>
#include <thread>

namespace disk_test {

using namespace quorumd::testing;
using quorumd::wire::request_errc;

namespace {

const std::vector<std::string> small_segments{"storage.segment_bytes=1MiB", "storage.snapshot_every_bytes=1MiB",
                                              "storage.reserve_bytes=8MiB", "limits.request_bytes_max=256KiB"};

std::string ballast(const std::string& data) {
  return data + "/ballast";
}

void fill(const std::string& data) {
  struct statvfs s{};
  REQUIRE(::statvfs(data.c_str(), &s) == 0);
  REQUIRE_MESSAGE(std::uint64_t{s.f_blocks} * s.f_frsize < std::uint64_t{1} << 30, "not a test's volume: ", data);
  const std::uint64_t free = std::uint64_t{s.f_bavail} * s.f_frsize;
  std::ofstream out(ballast(data), std::ios::binary | std::ios::app);
  const std::string page(4096, 'b');
  for (std::uint64_t written = 0; written < free; written += page.size()) out << page;
}

void write_file(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary | std::ios::trunc) << bytes;
}

/// The file in the directory with the most bytes that are not zero.
std::string fullest(const std::string& directory) {
  std::string found;
  std::ptrdiff_t most = -1;
  for (const auto& e : std::filesystem::directory_iterator(directory)) {
    if (!e.is_regular_file()) continue;
    const std::string bytes = read_file(e.path());
    const auto used = std::count_if(bytes.begin(), bytes.end(), [](char b) { return b != 0; });
    if (used > most) {
      most = used;
      found = e.path();
    }
  }
  return found;
}

/// Inverts eight bytes in the middle of a file's content.
void damage(const std::string& path) {
  std::string bytes = read_file(path);
  const std::size_t end = bytes.find_last_not_of('\0');
  REQUIRE(end != std::string::npos);
  for (std::size_t i = end / 2; i < end / 2 + 8; ++i) bytes[i] = static_cast<char>(~bytes[i]);
  write_file(path, bytes);
}

/// Fills the disk repeatedly, because the log frees some space, until the member says that it has no room.
bool fill_until_full(cluster& c, std::size_t i) {
  const auto full = [&] {
    fill(c.data(i));
    // Makes the log reach the end of the disk.
    (void)put_once(c.client_place(c.wait_leader()), "fill", "value", seconds(2));
    const auto row = c.status(i);
    return row && !row->accepting;
  };
  return eventually(full, seconds(30));
}

} // namespace

// The disk of the only node is full. Puts are refused with no_space, and the answer and the log name the volume and the
// bytes. Reads and deletes work. When there is room again, puts work, and all acknowledged data is there.
TEST_CASE("a full disk refuses only puts") {
  const small_disks disks("full");
  if (!disks.mounted()) return;
  cluster c("disk_full", {.nodes = 1, .set = small_segments, .data_root = disks_root("full")});
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(1000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  const std::size_t leader = c.wait_leader();

  const auto refused = [&] {
    fill(c.data(leader)); // also takes the space that the log frees
    return put_once(c.client_place(leader), "late", "value", seconds(2)).code == request_errc::no_space;
  };
  REQUIRE(eventually(refused, seconds(20)));
  REQUIRE(c.logged_within(leader, "puts are refused; deletes and compactions still work", seconds(5)));
  REQUIRE(c.log(leader).contains(c.data(leader)));
  REQUIRE(c.at(leader, {"get", words[0].key}).code == 0);
  REQUIRE(c.at(leader, {"del", words[0].key}).code == 0);
  command_result put; // a snapshot without room frees what it had taken, so for a moment there may be some
  const auto refused_by_name = [&] {
    fill(c.data(leader));
    put = c.run({"put", "late", "value", "--timeout", "2s", "--endpoint", c.endpoint(leader)});
    return put.code == 2;
  };
  const bool came = eventually(refused_by_name, seconds(20));
  REQUIRE_MESSAGE(came, "put: " << put.code << ' ' << put.output << put.errors);
  REQUIRE_MESSAGE(put.errors.contains(c.data(leader)), put.errors);
  REQUIRE_MESSAGE(put.errors.contains("bytes"), put.errors);

  std::filesystem::remove(ballast(c.data(leader)));
  const auto taken = [&] {
    return put_once(c.client_place(leader), "late", "value", seconds(2)).code == request_errc::none;
  };
  REQUIRE(eventually(taken, seconds(20)));
  c.check_all_hold({words.begin() + 1, words.end()});
}

// The leader's disk is full, and the others have room. One of them takes over, and puts work through any node.
TEST_CASE("a leader with a full disk transfers the leadership to a member with room") {
  const small_disks disks("hand_over");
  if (!disks.mounted()) return;
  cluster c("disk_hand_over", {.nodes = 3, .set = small_segments, .data_root = disks_root("hand_over")});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t full = c.wait_leader();
  REQUIRE(fill_until_full(c, full));
  REQUIRE(c.logged_within(full, "transferring the leadership to", seconds(20)));
  REQUIRE(c.wait_leader(seconds(20), full) != full);
  for (std::size_t i = 0; i < c.size(); ++i)
    REQUIRE(put_once(c.client_place(i), "key", std::to_string(i), seconds(5)).code == request_errc::none);
}

// All disks are full, and no snapshot is due that would free the log. Deletes and a compaction, which still work, are
// enough to make room.
TEST_CASE("a cluster with full disks is emptied by deletes and a compaction alone") {
  const small_disks disks("filled");
  if (!disks.mounted()) return;
  auto set = small_segments;
  set.insert(set.end(), {"storage.snapshot_every_bytes=1GiB", "storage.trailing_bytes=1GiB"});
  cluster c("disk_filled", {.nodes = 3, .set = set, .data_root = disks_root("filled")});
  c.start_all();
  c.wait_all_healthy();
  std::uint64_t taken = 0;
  unsigned refused = 0; // refused puts in a row; as long as one member has room, it takes over
  while (refused < 100 && taken < 2000) {
    const outcome o =
        put_once(c.client_place(c.wait_leader()), "filled/" + std::to_string(taken), noise(100'000, taken), seconds(5));
    if (o.code == request_errc::none) ++taken;
    refused = o.code == request_errc::no_space ? refused + 1 : 0;
    if (refused != 0) std::this_thread::sleep_for(milliseconds(20));
  }
  REQUIRE(refused == 100);
  REQUIRE(taken > 100);
  REQUIRE(c.anywhere({"put", "kept", "value"}).code == 2);

  REQUIRE(c.anywhere({"del", "filled/", "--prefix"}).code == 0);
  std::uint64_t revision = 0;
  for (std::size_t i = 0; i < c.size(); ++i)
    if (const auto row = c.status(i)) revision = std::max(revision, row->revision.value());
  REQUIRE(c.anywhere({"compact", std::to_string(revision)}).code == 0);
  const auto taken_again = [&] {
    return put_once(c.client_place(c.wait_leader()), "kept", "value", seconds(2)).code == request_errc::none;
  };
  REQUIRE(eventually(taken_again, seconds(40)));
  for (std::size_t i = 0; i < 50; ++i) // and several further puts
    REQUIRE(
        put_once(c.client_place(c.wait_leader()), "again/" + std::to_string(i), noise(100'000, 9000 + i), seconds(5))
            .code == request_errc::none);
  const auto all_have_room = [&] {
    for (std::size_t i = 0; i < c.size(); ++i)
      if (const auto row = c.status(i); !row || !row->accepting) return false;
    return true;
  };
  REQUIRE(eventually(all_have_room, seconds(20)));
}

TEST_CASE("a member with default sizes takes all puts on a volume of 64 MiB") {
  const memory_disks disks(disks_root("tiny"), 64);
  if (!disks.mounted()) return;
  cluster c("disk_tiny", {.nodes = 1, .set = {}, .data_root = disks_root("tiny")});
  c.start_all();
  c.wait_all_healthy();
  int puts = 0;
  const auto put_keys = [&](int keys) {
    for (int i = 0; i < keys; ++i)
      REQUIRE(put_once(c.client_place(0), "job/" + std::to_string(i), noise(100'000, ++puts), seconds(10)).code ==
              request_errc::none);
  };
  SUBCASE("while it rewrites keys that leave little space for history") {
    for (int round = 0; round < 8; ++round) put_keys(200);
  }
  SUBCASE("while the deletion grace would keep each round for an hour") {
    for (int round = 0; round < 8; ++round) {
      put_keys(100);
      done(c.at(0, {"del", "job/", "--prefix"}));
    }
  }
  SUBCASE("after a backup, whose snapshot stays open for its client") {
    put_keys(200);
    done(c.at(0, {"snapshot", "save", "-"}));
    for (int round = 0; round < 4; ++round) put_keys(200);
  }
}

// `cp` shares the blocks of the segments with the copy, so the log needs new ones for every write.
TEST_CASE("a member on a full XFS goes on after its directory was copied") {
  const loop_disks disks("shared", 1, 300, loop_disks::format::xfs);
  if (!disks.mounted()) return;
  cluster c(
      "disk_shared",
      {.nodes = 1, .set = {"storage.segment_bytes=8MiB", "storage.reserve_bytes=16MiB"}, .data_root = disks.root()});
  c.start_all();
  c.wait_all_healthy();
  for (const char* key : {"kept", "deleted"}) REQUIRE(c.at(0, {"put", key, "value"}).code == 0);
  const std::string log = c.data(0) + "/wal/" + quorumd::storage::segment_name(1);
  const int from = ::open(log.c_str(), O_RDONLY | O_CLOEXEC);
  const int to = ::open((c.data(0) + "/copy").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  CHECK(::ioctl(to, FICLONE, from) == 0);
  ::close(from);
  ::close(to);
  fill(c.data(0));
  // This needs more blocks than XFS has left. Whether it fails or not, the member must stay.
  (void)put_once(c.client_place(0), "large", noise(1'000'000, 0), seconds(10));
  CHECK(c.at(0, {"del", "deleted"}).code == 0);
  CHECK(c.at(0, {"get", "kept"}).code == 0);
  CHECK(c.logged_within(0, "puts are refused", seconds(5)));
}

// A follower's disk is completely full. The others continue without it. It keeps running, and catches up when there is
// room.
TEST_CASE("a follower with a full disk harms nobody else") {
  const small_disks disks("follower");
  if (!disks.mounted()) return;
  cluster c("disk_follower", {.nodes = 3, .set = small_segments, .data_root = disks_root("follower")});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const std::size_t full = (leader + 1) % c.size();
  fill(c.data(full));
  const auto words = make_words(30000);
  const command_result r = c.run({"import", "-", "--endpoint", c.endpoint(leader)}, to_lines(words));
  REQUIRE_MESSAGE(r.code == 0, r.errors);
  REQUIRE(c.running(full));
  // A restart finds no room either, but the member runs again.
  REQUIRE(c.stop(full) == 0);
  c.start(full);
  REQUIRE(eventually([&] { return c.status(full).has_value(); }, seconds(20)));
  std::filesystem::remove(ballast(c.data(full)));
  c.check_all_hold(words);
}

// A client that waits for each answer uses a block of the log for every small put. The size on disk triggers snapshots
// and limits the entries that are kept after them.
TEST_CASE("the size on disk limits the log of a slow writer") {
  auto set = small_segments;
  set.insert(set.end(), {"storage.snapshot_every_bytes=2MiB", "storage.trailing_bytes=1MiB"});
  cluster c("disk_slow_writer", {.nodes = 1, .set = set});
  c.start(0);
  c.wait_healthy(0);
  const auto log_bytes = [&] {
    std::uint64_t bytes = 0;
    for (const auto& e : std::filesystem::directory_iterator(c.data(0) + "/wal"))
      if (e.path().extension() == ".log") bytes += e.file_size();
    return bytes;
  };
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < 4000; ++i) {
    REQUIRE(put_once(c.client_place(0), "key", std::to_string(i), seconds(5)).code == request_errc::none);
    if (i % 100 == 0) most = std::max(most, log_bytes());
  }
  REQUIRE(c.logged(0, "snapshot taken at index"));
  // Between two snapshots: the entries kept for the older one, the segments at both ends, and segments that are ready
  // or freed.
  REQUIRE(most <= std::uint64_t{9} * 1024 * 1024);
}

// The header of a batch in the middle of the only node's log is damaged. The node refuses to start, with its own exit
// code and a message that names file and offset. With the original file, it starts.
TEST_CASE("a corrupt log is named and not served") {
  cluster c("disk_wal", {.nodes = 3, .set = small_segments});
  c.start_all();
  c.wait_leader();
  const auto words = make_words(3000);
  for (std::size_t from = 0; from < words.size(); from += 500) // creates several batches
    REQUIRE(c.anywhere({"import", "-"}, to_lines(words, from, from + 500)).code == 0);
  c.check_all_hold(words);
  const std::size_t victim = c.follower();
  REQUIRE(c.stop(victim) == 0);
  const std::string segment = fullest(c.data(victim) + "/wal");
  const std::string whole = read_file(segment);
  const std::size_t batch = whole.rfind("QBAT", whole.find_last_not_of('\0') / 2);
  REQUIRE(batch != std::string::npos);
  std::string bytes = whole;
  bytes[batch + 16] ^= 1; // the batch's number
  write_file(segment, bytes);
  c.start(victim);
  REQUIRE(c.node(victim).wait(seconds(20)) == 71);
  REQUIRE(c.logged(victim, segment));
  REQUIRE(c.logged(victim, "offset"));
  REQUIRE(c.anywhere({"put", "key", "value"}).code == 0);

  write_file(segment, whole);
  c.start(victim);
  c.check_all_hold(words);
}

// The same for the snapshot before a node's log, if no other member can send one.
TEST_CASE("a corrupt snapshot is named and not served") {
  auto set = small_segments;
  set.insert(set.end(), {"storage.snapshot_every_entries=1000", "storage.trailing_entries=0"});
  cluster c("disk_snapshot", {.nodes = 1, .set = set});
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(5000);
  for (std::size_t from = 0; from < words.size(); from += 1000)
    REQUIRE(c.anywhere({"import", "-"}, to_lines(words, from, from + 1000)).code == 0);
  REQUIRE(c.logged_within(0, "snapshot taken at index", seconds(10)));
  REQUIRE(c.stop(0) == 0);
  std::vector<std::pair<std::string, std::string>> whole;
  for (const auto& e : std::filesystem::directory_iterator(c.data(0) + "/snapshots")) {
    whole.emplace_back(e.path(), read_file(e.path()));
    damage(e.path());
  }
  REQUIRE_FALSE(whole.empty());
  c.start(0);
  REQUIRE(c.node(0).wait(seconds(20)) == 71);
  for (const auto& [path, bytes] : whole) REQUIRE(c.logged(0, path));
  REQUIRE(c.logged(0, "offset"));

  for (const auto& [path, bytes] : whole) write_file(path, bytes);
  c.start(0);
  c.check_all_hold(words);
}

// The leader sends another snapshot. Until then, the member does not take part, but can be stopped.
TEST_CASE("a member with a damaged snapshot gets another one from the others") {
  auto set = small_segments;
  set.insert(set.end(), {"storage.snapshot_every_entries=1000", "storage.trailing_entries=0"});
  cluster c("disk_repaired", {.nodes = 3, .set = set});
  c.start_all();
  c.wait_all_healthy();
  auto words = make_words(20'000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  const std::size_t victim = c.follower();
  const auto newest = [&] {
    std::string found;
    for (const auto& e : std::filesystem::directory_iterator(c.data(victim) + "/snapshots"))
      if (e.path().extension() == ".snap") found = std::max(found, e.path().string());
    return found;
  };
  REQUIRE(eventually([&] { return !newest().empty(); }, seconds(10)));
  REQUIRE(c.stop(victim) == 0);
  const std::string snapshot = newest();
  std::string bytes = read_file(snapshot);
  bytes[bytes.size() / 2] ^= 1;
  write_file(snapshot, bytes);
  const command_result refused = c.run({"inspect", "snapshot", snapshot});
  REQUIRE(refused.code == 71);

  const std::size_t leader = c.wait_leader();
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != victim) c.pause(i);
  c.start(victim);
  REQUIRE(c.logged_within(victim, "Getting a snapshot from the other members", seconds(10)));
  REQUIRE(c.stop(victim) == 0);
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != victim) c.resume(i);
  c.wait_healthy(leader);
  const auto more = make_words(3'000, words.size());
  REQUIRE(c.run({"import", "-", "--endpoint", c.endpoint(leader)}, to_lines(more)).code == 0);
  words.insert(words.end(), more.begin(), more.end());

  c.start(victim);
  REQUIRE(c.logged_within(victim, "received a snapshot in place of the damaged or missing one", seconds(20)));
  c.wait_healthy(victim);
  c.check_all_hold(words);
  REQUIRE(eventually([&] { return c.anywhere({"status", "--verify"}).code == 0; }, seconds(10)));
}

// A follower that has dropped its log for a snapshot leaves such a directory if it is killed.
TEST_CASE("a member without its snapshot fetches one as soon as its volume has room, even without a leader") {
  const small_disks disks("missing");
  if (!disks.mounted()) return;
  cluster c("disk_missing",
            {.nodes = 3,
             .set = {"storage.segment_bytes=1MiB", "storage.snapshot_every_bytes=1MiB", "storage.reserve_bytes=1MiB",
                     "storage.trailing_entries=0", "limits.request_bytes_max=256KiB"},
             .data_root = disks_root("missing")});
  c.start_all();
  c.wait_all_healthy();
  auto words = make_words(150'000);
  std::mt19937_64 random; // a snapshot that compresses well would fit into the reserve
  for (word& w : words) w.value = std::format("{:x}{:x}", random(), random());
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  c.check_all_hold(words);
  const std::size_t victim = c.follower();
  REQUIRE(c.logged_within(victim, "snapshot taken", seconds(10)));
  REQUIRE(c.stop(victim) == 0);
  for (const auto& e : std::filesystem::directory_iterator(c.data(victim) + "/snapshots")) {
    std::filesystem::resize_file(e, 0); // XFS frees the blocks of a removed file only later
    std::filesystem::remove(e);
  }
  fill(c.data(victim));

  c.start(victim);
  CHECK(c.node(victim).wait(seconds(60)) == 74);
  CHECK(std::filesystem::file_size(c.data(victim) + "/wal/reserve") == 0);
  std::filesystem::resize_file(ballast(c.data(victim)), 0);
  const std::size_t leader = c.wait_leader();
  c.kill(leader);
  c.start(victim);
  REQUIRE(c.logged_within(victim, "received a snapshot in place of the damaged or missing one", seconds(30)));
  c.wait_healthy(victim);
  c.start(leader);
  c.check_all_hold(words);
}

// Somebody deletes a member's log or its newest part. If the member started, it would have its old identity but not its
// votes. It refuses, and says what is missing and what to do.
TEST_CASE("a member that has lost its log, or the newest part of it, is not started") {
  cluster c("disk_lost", {.nodes = 3, .set = small_segments});
  c.start_all();
  c.wait_leader();
  const auto words = make_words(20000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  c.check_all_hold(words);
  const std::size_t victim = c.follower();
  REQUIRE(c.stop(victim) == 0);
  const std::string log = c.data(victim) + "/wal";
  std::vector<std::string> segments;
  for (const auto& e : std::filesystem::directory_iterator(log))
    if (e.path().extension() == ".log") segments.push_back(e.path());
  std::sort(segments.begin(), segments.end());
  REQUIRE(segments.size() >= 2);

  std::vector<std::string> lost;
  std::string named; // the name of the file in the message
  SUBCASE("all of it") {
    lost = segments;
    named = log;
  }
  SUBCASE("the newest files") {
    lost = {segments.end() - 2, segments.end()};
    named = lost.front();
  }
  for (const std::string& path : lost) std::filesystem::rename(path, path + ".kept");
  c.start(victim);
  REQUIRE(c.node(victim).wait(seconds(20)) == 71);
  REQUIRE(c.logged(victim, named));
  REQUIRE(c.logged(victim, "missing"));
  REQUIRE(c.logged(victim, "treat this member as lost"));
  REQUIRE(c.anywhere({"put", "key", "value"}).code == 0);

  for (const std::string& path : lost) std::filesystem::rename(path + ".kept", path);
  c.start(victim);
  c.check_all_hold(words);
}

// A client's values contain complete batches of the log with high numbers, placed at the log's block boundaries.
// Recycled segments still have them, and every start must succeed.
TEST_CASE("values that look like batches of the log do not prevent a start") {
  auto set = small_segments;
  set.insert(set.end(),
             {"storage.snapshot_every_bytes=1MiB", "storage.trailing_entries=0", "history.keep_revisions=1"});
  cluster c("disk_forged", {.nodes = 1, .set = set});
  c.start(0);
  c.wait_healthy(0);
  const auto put = [&](const std::string& value) {
    REQUIRE(put_once(c.client_place(0), "forged", value, seconds(5)).code == request_errc::none);
  };
  const std::size_t block = quorumd::storage::block_bytes;
  // Each put alone is a batch at a boundary. This finds the place of its value.
  const std::string marked(3 * block, 'm');
  put(marked);
  std::size_t at = std::string::npos;
  for (const auto& e : std::filesystem::directory_iterator(c.data(0) + "/wal"))
    if (const std::size_t found = read_file(e.path()).find(marked); found != std::string::npos) at = found;
  REQUIRE(at != std::string::npos);

  quorumd::storage::batch_builder b;
  b.begin();
  b.add_commit(quorumd::group_id(1), quorumd::log_index(1));
  const auto forged =
      b.finish({.segment_id = 7, .number = 1'000'000'000, .durable = 999'999'999, .length = 0, .records = 0}, nullptr);
  std::string value = marked;
  for (std::size_t i = block - at % block; i + block <= value.size(); i += block)
    std::memcpy(value.data() + i, forged.data(), block);
  for (int restart = 0; restart < 6; ++restart) {
    for (int i = 0; i < 150; ++i) put(value);
    c.kill(0);
    c.start(0);
    c.wait_healthy(0);
  }
  REQUIRE(c.logged(0, "snapshot taken at index"));
  REQUIRE(c.anywhere({"get", "forged"}).code == 0);
}

// The daemon exits and names the file.
TEST_CASE("an unreadable log is named") {
  cluster c("disk_unreadable", {.nodes = 1, .set = small_segments});
  c.start(0);
  c.wait_healthy(0);
  REQUIRE(c.anywhere({"put", "key", "value"}).code == 0);
  REQUIRE(c.stop(0) == 0);
  const std::string segment = fullest(c.data(0) + "/wal");
  std::filesystem::rename(segment, segment + ".kept");
  std::filesystem::create_directory(segment); // root can read every file, but not a directory
  c.start(0);
  const auto code = c.node(0).wait(seconds(20));
  REQUIRE(code.has_value());
  REQUIRE((code == 71 || code == 74));
  REQUIRE(c.logged(0, segment));
}

} // namespace disk_test
