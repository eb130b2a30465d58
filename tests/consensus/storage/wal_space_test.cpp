#include "consensus/storage/space_budget.hpp"
#include "consensus/storage/wal_format.hpp"
#include "tests/consensus/storage/wal_rig.hpp"

namespace quorumd::storage::test::wal_space_test {

using quorumd::testing::memory_files;

namespace {

void put(running_wal& log, std::uint64_t n) {
  write w{.group = g1, .number = raft::write_number(n), .hard = {}, .install = {}, .entries = {}, .commit = {}};
  w.entries.push_back(make_entry(g1, 1, n, std::string(900, 'x')));
  log->submit(std::move(w));
  log.pump();
}

void vote(running_wal& log, std::uint64_t n, std::uint64_t t) {
  log->submit({.group = g1,
               .number = raft::write_number(n),
               .hard = hard_state{term(t), node_id(1)},
               .install = {},
               .entries = {},
               .commit = {}});
  log.pump();
}

/// Puts until the volume is full, starting after n. Returns the number of the last put.
std::uint64_t put_until_full(running_wal& log, std::uint64_t n = 0) {
  for (const std::uint64_t most = n + 100; log->accepting_puts() && n < most;) put(log, ++n);
  REQUIRE_FALSE(log->accepting_puts());
  return n;
}

/// A log with a space watch and finished preparations.
std::unique_ptr<running_wal> start_watched(memory_files& disk, const wal_options& o, std::uint64_t seed = 1) {
  auto log = start_wal(disk, seed, o);
  REQUIRE(log);
  log->spawn((*log)->run_space_watch());
  log->pump();
  return log;
}

/// The reserve has one segment for the log and two for a snapshot.
wal_options with_snapshot_reserve() {
  wal_options o = small_options();
  o.reserve_bytes = 3 * o.segment_bytes;
  return o;
}

/// Advances virtual time by one second. The watch then checks for room.
void second(running_wal& log) {
  log.clock.advance(std::chrono::milliseconds(1001));
  log.loop.timers().fire_due();
  log.pump();
}

} // namespace

// A full disk is not a failed disk. Puts are refused, votes and compaction continue, and puts are accepted again when
// there is room.
TEST_CASE("a full volume refuses puts, keeps the reserve for votes and compaction, and recovers") {
  memory_files disk;
  auto log = start_watched(disk, small_options());
  REQUIRE((*log)->accepting_puts());
  disk.set_capacity(disk.used_bytes() + 16 * 1024);
  std::uint64_t n = put_until_full(*log);
  const space_status s = (*log)->space();
  CHECK(s.volume == wal_directory);
  CHECK(s.needed_bytes >= 16 * 1024);
  CHECK(s.message.contains("free some space, or enlarge the volume"));
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK_FALSE((*log)->failed());

  // Votes still reach the disk, in the prepared segments and in the reserve.
  for (std::uint64_t t = 1; t <= 4; ++t) {
    ++n;
    vote(*log, n, 10 + t);
    CHECK(log->done.persisted[g1] == raft::write_number(n));
  }
  second(*log);
  CHECK_FALSE((*log)->accepting_puts());

  // After a snapshot, the log can start later, and freed segments make room.
  const log_index last = [&] {
    log_index i(1);
    while (log->read(g1, i.value() + 1, i.value() + 1)) i = i.next();
    return i;
  }();
  (*log)->truncate_prefix(g1, {last, term(1), {}}, last.next());
  log->pump();
  for (int i = 0; i < 5; ++i) second(*log);
  CHECK((*log)->stats().disk_bytes == disk.used_bytes());
  disk.set_capacity(UINT64_MAX);
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK((*log)->accepting_puts());
  CHECK((*log)->space().message.empty());
  for (int i = 0; i < 20; ++i) {
    write w{.group = g1, .number = raft::write_number(++n), .hard = {}, .install = {}, .entries = {}, .commit = {}};
    w.entries.push_back(make_entry(g1, 14, last.value() + 1 + static_cast<std::uint64_t>(i), std::string(900, 'y')));
    (*log)->submit(std::move(w));
    log->pump();
  }
  CHECK(log->done.persisted[g1] == raft::write_number(n));
}

// A rename can need a block for the directory.
TEST_CASE("a rename that finds no space neither stops the log nor loses a write") {
  memory_files disk;
  auto log = start_watched(disk, small_options());
  std::uint64_t n = 0;
  while (n < 20) put(*log, ++n);
  std::string refused_path;
  std::size_t refusals = 0;
  disk.set_hook([&](const memory_files::operation& o) {
    if (o.call != memory_files::call::rename || !o.path.starts_with(refused_path)) return memory_files::fault::none;
    ++refusals;
    return memory_files::fault::no_space;
  });
  std::vector<group_snapshot> snapshots;
  SUBCASE("of a recycled segment") {
    refused_path = "/data/wal/0";
    snapshots.push_back({g1, {log_index(n), term(1), {}}});
    (*log)->truncate_prefix(g1, {log_index(n), term(1), {}}, log_index(n + 1));
  }
  SUBCASE("of the reserve") {
    refused_path = join(wal_directory, reserve_name);
    disk.set_capacity(disk.used_bytes());
  }
  SUBCASE("of the log's extent") {
    refused_path = "/data/wal.reached-";
  }
  while (n < 60) put(*log, ++n);
  second(*log);
  CHECK(refusals != 0);
  CHECK_FALSE((*log)->failed());

  disk.set_hook({});
  disk.set_capacity(UINT64_MAX);
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK((*log)->accepting_puts());
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  const auto crashed = disk.crashed_copy(1, memory_files::loss::everything);
  const auto again = start_wal(*crashed, 2, small_options(), {g1}, snapshots);
  REQUIRE(again);
  for (std::uint64_t i = 21; i <= n; ++i) CHECK(again->read(g1, i, i).has_value());
}

// When even the reserve is used up, acknowledged writes stay safe, and later ones wait.
TEST_CASE("without any room, writes wait unacknowledged, and continue when there is room") {
  memory_files disk;
  auto log = start_watched(disk, small_options());
  disk.set_capacity(disk.used_bytes());
  std::uint64_t n = 0;
  while (n < 100 && log->done.persisted[g1] == raft::write_number(n)) put(*log, ++n);
  CHECK(n > 3);
  CHECK(log->done.persisted[g1] == raft::write_number(n - 1));
  CHECK_FALSE((*log)->failed());
  put(*log, ++n);
  second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(n - 2));
  disk.set_capacity(UINT64_MAX);
  second(*log);
  second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK((*log)->accepting_puts());
  CHECK(log->read(g1, 1, n)->size() == n);
}

// Another member, which is configured for larger entries, sends an entry that exceeds a segment. The segment must grow.
// If the volume has no room, the write waits, and the log has not failed.
TEST_CASE("an entry larger than a segment waits on a full volume, unacknowledged, until room returns") {
  memory_files disk;
  auto log = start_watched(disk, small_options());
  put(*log, 1);
  disk.set_capacity(disk.used_bytes() + 20'000);
  write w{.group = g1, .number = raft::write_number(2), .hard = {}, .install = {}, .entries = {}, .commit = {}};
  w.entries.push_back(make_entry(g1, 1, 2, std::string(100'000, 'x')));
  (*log)->submit(std::move(w));
  log->pump();
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK_FALSE((*log)->failed());
  CHECK_FALSE((*log)->accepting_puts());
  CHECK(log->done.persisted[g1] == raft::write_number(1));
  disk.set_capacity(UINT64_MAX);
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(2));
  CHECK((*log)->accepting_puts());
  CHECK(payload_of(log->read(g1, 2, 2)->front()).size() == 100'000);
  CHECK((*log)->stats().disk_bytes == disk.used_bytes());
}

// The daemon must start on a full volume, because compaction needs it.
TEST_CASE("a log opens on a full volume") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    for (std::uint64_t n = 1; n <= 5; ++n) put(*log, n);
  }
  disk.set_capacity(disk.used_bytes());
  for (std::uint64_t restart = 2; restart < 6; ++restart) {
    auto log = start_wal(disk, restart);
    REQUIRE(log);
    CHECK((*log)->recovered().front().last == log_index(5));
  }
}

// The reserve is used up too. If the member could not start, no keys could be deleted.
TEST_CASE("a log opens on a full volume without a reserve, and grows as far as possible") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    for (std::uint64_t n = 1; n <= 5; ++n) put(*log, n);
  }
  // The state after a long time on a full volume: no prepared segments, no reserve.
  std::uint64_t begun = 0;
  for (const std::string& path : disk.paths()) {
    const parsed_segment_header h = parse_segment_header(disk.contents(path));
    if (path.ends_with("reserve")) REQUIRE(disk.remove(path).has_value());
    if (!path.ends_with(".log")) continue;
    if (h.state == header_state::good)
      begun = h.header.sequence;
    else
      REQUIRE(disk.remove(path).has_value());
  }
  REQUIRE(disk.rename("/data/wal.reached-" + sequence_digits(begun + 1), "/data/wal.reached-" + sequence_digits(begun))
              .has_value());
  disk.set_capacity(disk.used_bytes() + 20 * 1024);
  for (std::uint64_t restart = 2; restart < 4; ++restart) {
    auto log = start_wal(disk, restart);
    REQUIRE(log);
    CHECK((*log)->recovered().front().last == log_index(5));
    CHECK_FALSE((*log)->accepting_puts());
  }
  auto log = start_watched(disk, small_options(), 9);
  std::uint64_t number = 0;
  const auto votes = [&](std::uint64_t t) {
    vote(*log, ++number, t);
    return log->done.persisted[g1] == raft::write_number(number);
  };
  CHECK(votes(7));
  std::uint64_t t = 8;
  while (t < 20 && votes(t)) ++t;
  CHECK(t < 20); // the writes stop after some time, and wait
  CHECK_FALSE((*log)->failed());
  disk.set_capacity(UINT64_MAX);
  for (int i = 0; i < 4; ++i) second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(number));
  CHECK((*log)->accepting_puts());
}

TEST_CASE("a start on a full volume leaves only its own room to a neighbour, so the log opens again and again") {
  memory_files disk;
  wal_options o = small_options();
  o.segment_bytes = o.reserve_bytes = 64 * block_bytes;
  o.start_room_bytes = 4 * block_bytes;
  start_watched(disk, o, 1);
  disk.set_hook([&](const memory_files::operation& op) { // like XFS, it creates a file only beside some free space
    const bool creates = op.call == memory_files::call::open && op.path.ends_with(".log") && !disk.exists(op.path);
    return creates && *disk.free_bytes("/data") < o.start_room_bytes / 2 ? memory_files::fault::no_space
                                                                         : memory_files::fault::none;
  });
  for (std::uint64_t term = 2; term < 12; ++term) {
    CAPTURE(term);
    disk.set_capacity(disk.used_bytes()); // the neighbour takes what is free
    const std::uint64_t before = disk.used_bytes();
    auto log = start_watched(disk, o, term);
    // The first start takes a prepared segment, and the neighbour had left nothing. The others must leave room.
    if (term != 2) CHECK(*disk.free_bytes("/data") >= o.start_room_bytes / 2);
    vote(*log, 1, term);
    second(*log);
    CHECK(log->done.persisted[g1] == raft::write_number(1));
    CHECK(disk.used_bytes() + o.start_room_bytes + o.segment_bytes / 8 >= before);
  }
}

// Only a snapshot can free the segments that the log needs. So there is always room for a snapshot, and for the segment
// that the log then continues in.
TEST_CASE("a snapshot frees a full volume without extra room") {
  memory_files disk;
  const wal_options o = with_snapshot_reserve();
  auto log = start_watched(disk, o);
  disk.set_capacity(disk.used_bytes() + 4 * o.segment_bytes);
  std::uint64_t n = put_until_full(*log);
  for (int i = 0; i < 3; ++i) second(*log);
  // The snapshot's part of the reserve stays free during deletes and votes, until they need the rest.
  CHECK(*disk.free_bytes("/data") >= 2 * o.segment_bytes);
  const std::uint64_t before = n;
  while (n < before + 2) put(*log, ++n);
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK(*disk.free_bytes("/data") >= 2 * o.segment_bytes);
  const snapshot_mark mark{log_index(n), term(1), {{node_id(1)}, {}, {}}};
  (*log)->truncate_prefix(g1, mark, mark.index.next());
  log->pump();
  for (int i = 0; i < 5; ++i) second(*log);
  CHECK((*log)->accepting_puts());
  CHECK((*log)->stats().disk_bytes == disk.used_bytes());
  for (std::uint64_t more = 0; more < 20; ++more) {
    put(*log, ++n);
    const snapshot_mark next{log_index(n), term(1), {{node_id(1)}, {}, {}}};
    (*log)->truncate_prefix(g1, next, next.index.next());
    log->pump();
  }
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK((*log)->accepting_puts());
}

// The snapshot worker was the first to meet the full volume.
TEST_CASE("a snapshot gets its part of the reserve, and puts are refused until there is room") {
  memory_files disk;
  const wal_options o = with_snapshot_reserve();
  auto log = start_watched(disk, o);
  disk.set_capacity(disk.used_bytes());
  const std::uint64_t before = disk.used_bytes();
  (*log)->report_no_space(error(error_code::no_space, "/data/snapshots/x.tmp", "the disk is full"));
  log->pump();
  CHECK_FALSE((*log)->accepting_puts());
  CHECK(before - disk.used_bytes() == 2 * o.segment_bytes);
  disk.set_capacity(UINT64_MAX);
  second(*log);
  CHECK((*log)->accepting_puts());
  CHECK(disk.used_bytes() == before);
}

// A small store writes little, and even less on a full volume. Normally the next segment is prepared only as fast as
// the log fills the current one. After a full volume it is prepared without waiting for that.
TEST_CASE("puts are accepted again after a full volume, even if the log has hardly grown") {
  memory_files disk;
  wal_options o = small_options();
  o.segment_bytes = std::size_t{1} << 20;
  o.reserve_bytes = 2 * o.segment_bytes;
  auto log = start_watched(disk, o);
  std::uint64_t n = 0;
  while (n < 5) put(*log, ++n);
  disk.set_capacity(disk.used_bytes());
  SUBCASE("a snapshot met the full volume") {
    (*log)->report_no_space(error(error_code::no_space, "/data/snapshots/x.tmp", "the disk is full"));
    log->pump();
  }
  SUBCASE("the log met the full volume") {
    n = put_until_full(*log, n);
  }
  REQUIRE_FALSE((*log)->accepting_puts());
  for (int i = 0; i < 5; ++i) second(*log);
  disk.set_capacity(UINT64_MAX);
  for (int i = 0; i < 4; ++i) second(*log);
  CHECK((*log)->accepting_puts());
}

// The volume frees no space. The log continues in its own space: in the segment that a snapshot frees, and in the
// reserve.
TEST_CASE("on a full volume, a freed segment is reused first, and then the reserve") {
  memory_files disk;
  auto log = start_watched(disk, small_options());
  std::uint64_t n = 0;
  while ((*log)->stats().segments_opened < 2) put(*log, ++n);
  disk.set_capacity(disk.used_bytes());
  (*log)->report_no_space(error(error_code::no_space, "/data/snapshots/x.tmp", "the disk is full"));
  log->pump();
  second(*log);
  REQUIRE_FALSE((*log)->accepting_puts());
  const snapshot_mark mark{log_index(n - 1), term(1), {{node_id(1)}, {}, {}}};
  (*log)->truncate_prefix(g1, mark, mark.index.next());
  log->pump();
  const std::uint64_t before = n;
  while (n < before + 7) put(*log, ++n); // for example deletes, two in each segment
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK((*log)->stats().segments_recycled > 0);
  CHECK_FALSE((*log)->failed());
}

// Without room for a whole segment, a start creates a short one and frees an old one.
TEST_CASE("a log whose first segment is short continues in a freed one") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    put(*log, 1);
    put(*log, 2);
  }
  for (const std::string& path : disk.paths())
    if (path.ends_with("reserve") ||
        (path.ends_with(".log") && parse_segment_header(disk.contents(path)).state != header_state::good))
      REQUIRE(disk.remove(path).has_value());
  REQUIRE(
      disk.rename("/data/wal.reached-" + sequence_digits(2), "/data/wal.reached-" + sequence_digits(1)).has_value());
  disk.set_capacity(disk.used_bytes() + 2 * block_bytes);
  const std::vector<group_snapshot> snapshots{{g1, {log_index(9), term(1), {{node_id(1)}, {}, {}}}}};
  auto log = start_wal(disk, 2, small_options(), {g1}, snapshots);
  REQUIRE(log);
  log->spawn((*log)->run_space_watch());
  log->pump();
  for (std::uint64_t number = 1; number <= 2; ++number) {
    vote(*log, number, 5 + number);
    second(*log);
    CHECK(log->done.persisted[g1] == raft::write_number(number));
  }
}

TEST_CASE("the snapshots of all groups limit the log together, and one in progress hands the headroom out") {
  space_budget b({.segment_bytes = 100, .reserve_bytes = 200});
  b.measured(3200);
  CHECK(b.headroom_bytes() > 1'000'000); // nobody needs a snapshot
  b.claim(g1, {.snapshot_bytes = 10});
  CHECK(b.headroom_bytes() == 2900); // the reserve has that snapshot's space
  b.claim(g1, {.snapshot_bytes = 1600});
  b.claim(g2, {.snapshot_bytes = 400});
  CHECK(b.headroom_bytes() == 800);

  const auto logged_until_delayed = [&](std::uint64_t written) {
    b.claim(g1, {.snapshot_bytes = 1600, .written_bytes = written, .is_writing = true});
    for (; !b.delays_puts(); b.log_took(100)) REQUIRE(b.fits_segment());
    return 800 - b.headroom_bytes();
  };
  CHECK(logged_until_delayed(0) == 200);
  CHECK(logged_until_delayed(800) == 500);
  CHECK(logged_until_delayed(1600) == 800);
  CHECK(b.fits_segment()); // for deletes and votes
  b.log_took(100);
  CHECK_FALSE(b.fits_segment());
}

// A follower's leader sends entries whatever this volume holds.
TEST_CASE("the log waits for a snapshot that will free it, instead of taking its space") {
  memory_files disk;
  const wal_options o = small_options();
  auto log = start_watched(disk, o);
  const std::uint64_t snapshot_bytes = 5 * o.segment_bytes;
  disk.set_capacity(disk.used_bytes() + snapshot_bytes + 6 * o.segment_bytes);
  (*log)->claim_space(g1, {.snapshot_bytes = snapshot_bytes, .is_writing = true, .relief = log_relief::soon});
  log->pump();
  std::uint64_t n = 0;
  while (n < 100 && log->done.persisted[g1] == raft::write_number(n)) put(*log, ++n);
  for (int i = 0; i < 5; ++i) second(*log);
  REQUIRE(log->done.persisted[g1] == raft::write_number(n - 1));
  CHECK(n > 12);
  CHECK(*disk.free_bytes("/data") >= snapshot_bytes);
  CHECK((*log)->delays_puts());
  CHECK((*log)->accepting_puts());

  SUBCASE("the snapshot ends") {
    (*log)->truncate_prefix(g1, {log_index(n - 1), term(1), {}}, log_index(n));
    log->pump();
    CHECK((*log)->budget().headroom_bytes > 0);
  }
  SUBCASE("the snapshot is written, and waits for entries that the log has yet to write") {
    const std::uint64_t all = *disk.free_bytes("/data");
    disk.set_contents("/data/snapshot", std::vector<std::byte>(all));
    (*log)->claim_space(g1, {.snapshot_bytes = all, .written_bytes = all, .is_writing = true});
    log->pump();
    CHECK((*log)->stats().times_full == 0);
  }
  SUBCASE("the snapshot has failed for space that is back, so the log waits until that is gone again") {
    (*log)->claim_space(g1, {.snapshot_bytes = snapshot_bytes, .relief = log_relief::if_snapshot_fits});
    second(*log);
    CHECK(log->done.persisted[g1] == raft::write_number(n - 1));
    (*log)->claim_space(g1, {.snapshot_bytes = 10 * snapshot_bytes, .relief = log_relief::if_snapshot_fits});
    second(*log);
  }
  SUBCASE("the snapshot fails, and votes must not wait for ever") {
    (*log)->claim_space(g1, {.snapshot_bytes = snapshot_bytes});
    log->pump();
  }
  CHECK(log->done.persisted[g1] == raft::write_number(n));
}

TEST_CASE("a log that is short of space does not begin a segment for each batch") {
  wal_options o = small_options();
  o.segment_bytes = o.reserve_bytes = 64 * block_bytes;
  for (o.slack_segments = 0; o.slack_segments <= wal_options().slack_segments; ++o.slack_segments) {
    CAPTURE(o.slack_segments);
    memory_files disk;
    auto log = start_watched(disk, o);
    std::uint64_t n = 0;
    while ((*log)->stats().segments_opened < 2) put(*log, ++n);
    disk.set_capacity(disk.used_bytes() + 10 * o.segment_bytes);
    (*log)->claim_space(g1, {.snapshot_bytes = 20 * o.segment_bytes});
    second(*log);
    REQUIRE((*log)->budget().headroom_bytes < 0);
    for (int i = 0; i < 20; ++i) put(*log, ++n);
    CHECK(log->done.persisted[g1] == raft::write_number(n));
    CHECK((*log)->stats().segments_opened <= 3);
  }
}

TEST_CASE("puts are refused while the next snapshot does not fit, and the message names the space that it needs") {
  memory_files disk;
  const wal_options o = small_options();
  auto log = start_watched(disk, o);
  const std::uint64_t used = disk.used_bytes();
  disk.set_capacity(used + 10 * o.segment_bytes);
  (*log)->claim_space(g1, {.snapshot_bytes = 20 * o.segment_bytes});
  log->pump();
  CHECK((*log)->delays_puts());
  for (int i = 0; i < 3; ++i) second(*log);
  REQUIRE_FALSE((*log)->accepting_puts());
  CHECK_FALSE((*log)->delays_puts());
  for (std::uint64_t n = 1; n <= 10; ++n) vote(*log, n, n);
  CHECK(log->done.persisted[g1] == raft::write_number(10));
  second(*log);

  const std::uint64_t needed = (*log)->space().needed_bytes;
  CHECK(needed > 20 * o.segment_bytes);
  disk.set_capacity(disk.used_bytes() + needed - 1);
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK_FALSE((*log)->accepting_puts());
  disk.set_capacity(disk.used_bytes() + needed);
  for (int i = 0; i < 3; ++i) second(*log);
  CHECK((*log)->accepting_puts());
}

TEST_CASE("puts do not wait for ever while one snapshot after another frees no headroom") {
  memory_files disk;
  const wal_options o = small_options();
  auto log = start_watched(disk, o);
  disk.set_capacity(disk.used_bytes() + 5 * o.segment_bytes);
  for (int i = 0; i < 6; ++i) {
    (*log)->claim_space(g1, {.snapshot_bytes = 5 * o.segment_bytes, .relief = log_relief::soon});
    (*log)->claim_space(g1, {.snapshot_bytes = 5 * o.segment_bytes, .is_writing = true, .relief = log_relief::soon});
    second(*log);
  }
  CHECK_FALSE((*log)->accepting_puts());
}

TEST_CASE("a snapshot borrows the reserve that it needs, and no put is refused") {
  memory_files disk;
  wal_options o = small_options();
  o.reserve_bytes = 8 * o.segment_bytes;
  auto log = start_watched(disk, o);
  const std::uint64_t snapshot_bytes = 7 * o.segment_bytes;
  disk.set_capacity(disk.used_bytes() + 3 * o.segment_bytes);
  (*log)->claim_space(g1, {.snapshot_bytes = snapshot_bytes, .is_writing = true});
  second(*log);
  CHECK(*disk.free_bytes("/data") >= snapshot_bytes);
  (*log)->claim_space(g1, {.snapshot_bytes = snapshot_bytes});
  for (int i = 0; i < 5; ++i) second(*log);
  CHECK(disk.contents(join(wal_directory, reserve_name)).size() == o.reserve_bytes);
  CHECK((*log)->stats().times_full == 0);
}

TEST_CASE("on a full volume, a snapshot gets the last segment of the reserve if it fits only then") {
  for (const std::uint64_t segments : {3U, 4U}) {
    memory_files disk;
    const wal_options o = with_snapshot_reserve();
    auto log = start_watched(disk, o);
    disk.set_capacity(disk.used_bytes());
    (*log)->claim_space(g1, {.snapshot_bytes = segments * o.segment_bytes, .is_writing = true});
    log->pump();
    CHECK(*disk.free_bytes("/data") == (segments == 3 ? 3 : 2) * o.segment_bytes);
  }
}

// The first snapshot replaces no older file, so it leaves no space behind.
TEST_CASE("one further segment is enough to free a log that waits for it") {
  memory_files disk;
  const wal_options o = small_options();
  auto log = start_watched(disk, o);
  disk.set_capacity(disk.used_bytes() + 4 * o.segment_bytes + block_bytes);
  (*log)->claim_space(g1, {.snapshot_bytes = 1, .is_writing = true, .relief = log_relief::soon});
  log->pump();
  std::uint64_t n = 0;
  while (n < 100 && log->done.persisted[g1] == raft::write_number(n)) put(*log, ++n);
  REQUIRE(*disk.free_bytes("/data") == block_bytes);
  (*log)->truncate_prefix(g1, {log_index(n - 1), term(1), {}}, log_index(n));
  log->pump();
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK((*log)->budget().headroom_bytes > 0);
}

// XFS after `cp`, and every file system that copies on write.
TEST_CASE("a batch that finds no blocks in its prepared segment gets those of the reserve") {
  for (std::uint64_t before = 1; before <= 5; ++before) { // also the batch that opens a segment
    CAPTURE(before);
    memory_files disk;
    auto log = start_watched(disk, small_options());
    std::uint64_t n = 0;
    while (n < before) put(*log, ++n);
    disk.set_capacity(disk.used_bytes());
    bool is_refused = true;
    disk.set_hook([&](const memory_files::operation& o) {
      const bool fails = is_refused && o.call == memory_files::call::write && o.path.ends_with(".log");
      return fails ? memory_files::fault::no_space : memory_files::fault::none;
    });
    put(*log, ++n);
    const std::vector<group_snapshot> snapshots{{g1, {log_index(1), term(1), {}}}};
    (*log)->truncate_prefix(g1, snapshots.front().mark, log_index(2));
    second(*log);
    CHECK_FALSE((*log)->failed());
    CHECK_FALSE((*log)->accepting_puts());
    CHECK(log->done.persisted[g1] == raft::write_number(n - 1));
    CHECK(*disk.free_bytes("/data") >= 2 * block_bytes);

    is_refused = false;
    second(*log);
    CHECK(log->done.persisted[g1] == raft::write_number(n));
    CHECK((*log)->has_dropped(g1, log_index(1)));
    const auto crashed = disk.crashed_copy(1, memory_files::loss::everything);
    const auto again = start_wal(*crashed, 2, small_options(), {g1}, snapshots);
    REQUIRE(again);
    CHECK(again->read(g1, 2, n)->size() == n - 1);
  }
}

TEST_CASE("writes that arrive while a batch without writes waits for blocks are not taken for durable") {
  memory_files disk;
  auto log = start_watched(disk, small_options());
  put(*log, 1);
  disk.set_hook([](const memory_files::operation& o) {
    return o.call == memory_files::call::write ? memory_files::fault::no_space : memory_files::fault::none;
  });
  (*log)->truncate_prefix(g1, {log_index(1), term(1), {}}, log_index(2));
  log->pump();
  put(*log, 2);
  disk.set_hook({});
  for (int i = 0; i < 2; ++i) second(*log);
  CHECK(log->done.persisted[g1] == raft::write_number(2));
  CHECK(log->read(g1, 2, 2).has_value());
}

TEST_CASE("a log opens on a full volume if a copy shares the blocks of its prepared segment") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    (*log)->submit(append(g1, 1, 1, 1, 1, 5000));
    log->pump();
  }
  const std::string reserve = join(wal_directory, reserve_name);
  bool has_reserve = true;
  disk.set_hook([&](const memory_files::operation& o) {
    if (o.call == memory_files::call::remove && o.path == reserve) has_reserve = false;
    const bool fails = has_reserve && o.call == memory_files::call::write && o.bytes > 2 * block_bytes;
    return fails ? memory_files::fault::no_space : memory_files::fault::none;
  });
  CHECK_FALSE(open_error(disk));
  CHECK_FALSE(has_reserve);
}

} // namespace quorumd::storage::test::wal_space_test
