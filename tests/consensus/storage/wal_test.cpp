#include "consensus/storage/wal_format.hpp"
#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/support/planted_bug.hpp"

#include <algorithm>

namespace quorumd::storage::test::wal_test {

using quorumd::testing::memory_files;

namespace {

coro::task<void> stop_and_tell(wal* w, bool* stopped) {
  co_await w->stop();
  *stopped = true;
}

} // namespace

// The first start of a node.
TEST_CASE("a new log is empty, accepts entries and returns them") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  CHECK((*log)->recovered().empty());
  write w = append(g1, 1, 1, 1, 5);
  w.hard = hard_state{term(1), node_id(3)};
  w.commit = log_index(4);
  (*log)->submit(std::move(w));
  CHECK(log->done.persisted.empty());
  log->pump();
  CHECK(log->done.persisted[g1] == raft::write_number(1));

  const auto all = log->read(g1, 1, 5);
  REQUIRE(all.has_value());
  REQUIRE(all->size() == 5);
  CHECK((*all)[4].index() == log_index(5));
  CHECK(payload_of((*all)[1]) == std::string(100, 'c'));
  CHECK(log->read(g1, 6, 9).error().code == error_code::compacted);
  const auto some = log->read(g1, 2, 5, 1);
  REQUIRE(some.has_value());
  CHECK(some->size() == 1);
}

// Writes that arrive during a sync form the next batch.
TEST_CASE("writes that arrive during a sync share the next one") {
  memory_files disk;
  auto log = start_wal(disk, 1, small_options(), {g1, g2});
  const std::uint64_t syncs = (*log)->stats().syncs;
  for (std::uint64_t n = 1; n <= 10; ++n) {
    (*log)->submit(append(g1, n, 1, n, 1));
    (*log)->submit(append(g2, n, 1, n, 1));
    if (n == 1) log->log_worker.run_one(); // the first batch is on disk, but its end was not reported yet
  }
  log->pump();
  CHECK((*log)->stats().syncs - syncs == 2);
  CHECK((*log)->stats().writes == 20);
  CHECK(log->done.persisted[g1] == raft::write_number(10));
  CHECK(log->done.persisted[g2] == raft::write_number(10));
  CHECK((*log)->stats().queued_bytes == 0);
}

// The size of a batch is limited. Waiting writes are counted, so that the daemon can refuse requests.
TEST_CASE("a batch has a maximum size, and a full queue is reported") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  const std::uint64_t batches = (*log)->stats().batches;
  std::uint64_t n = 0;
  while ((*log)->has_room()) {
    ++n;
    (*log)->submit(append(g1, n, 1, n, 1, 1000));
  }
  CHECK(n > 40);
  CHECK(n < 64);
  log->pump();
  CHECK((*log)->has_room());
  CHECK(log->done.persisted[g1] == raft::write_number(n));
  CHECK((*log)->stats().batches - batches >= n * 1000 / (8 * 1024));
}

// submit() exchanges the vector of entries for an empty one with memory, so a ready needs no allocation.
TEST_CASE("the memory of written entries is returned") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  (*log)->submit(append(g1, 1, 1, 1, 20));
  log->pump();
  write w = append(g1, 2, 1, 21, 1);
  (*log)->submit(std::move(w));
  CHECK(w.entries.empty());
  CHECK(w.entries.capacity() >= 20);
}

// Raft case 83: the vote survives a restart, and so do the log and the commit index.
TEST_CASE("case 83: a restart restores vote, entries, terms and commit index") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    write a = append(g1, 1, 1, 1, 3);
    a.hard = hard_state{term(1), node_id(1)};
    (*log)->submit(std::move(a));
    log->pump();
    write b = append(g1, 2, 4, 3, 2); // overwrites entry 3
    b.hard = hard_state{term(4), node_id(2)};
    b.commit = log_index(3);
    (*log)->submit(std::move(b));
    log->pump();
  }
  disk.crash(1, memory_files::loss::everything);
  for (int restart = 0; restart < 5; ++restart) {
    auto log = start_wal(disk, static_cast<std::uint64_t>(restart) + 10);
    REQUIRE((*log)->recovered().size() == 1);
    const recovered_group& g = (*log)->recovered().front();
    CHECK(g.hard == hard_state{term(4), node_id(2)});
    CHECK(g.last == log_index(4));
    CHECK(g.commit == log_index(3));
    CHECK(g.runs == std::vector<term_run>{{log_index(1), term(1)}, {log_index(3), term(4)}});
    const auto all = log->read(g1, 1, 4);
    REQUIRE(all.has_value());
    CHECK((*all)[2].term() == term(4));
  }
  // Restarts without a write between them do not accumulate segments.
  CHECK(disk.paths().size() <= 6);
}

// A snapshot from the leader replaces the log.
TEST_CASE("an installed snapshot restarts the log, and entries follow it") {
  memory_files disk;
  const snapshot_mark mark{log_index(50), term(3), {{node_id(1), node_id(2)}, {}, {node_id(9)}}};
  {
    auto log = start_wal(disk, 1);
    (*log)->submit(append(g1, 1, 1, 1, 9));
    write w = append(g1, 2, 3, 51, 2);
    w.install = mark;
    (*log)->submit(std::move(w));
    log->pump();
    CHECK(log->read(g1, 9, 9).has_error());
    CHECK(log->read(g1, 51, 52)->size() == 2);
  }
  const std::vector<group_snapshot> snapshots{{g1, mark}};
  auto log = start_wal(disk, 2, small_options(), {g1}, snapshots);
  const recovered_group& g = (*log)->recovered().front();
  CHECK(g.start == mark);
  CHECK(g.last == log_index(52));
  CHECK(g.commit == log_index(50));
}

TEST_CASE("a segment is not reused while a read of it waits") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  std::optional<result<std::vector<entry>>> got;
  queue_worker late;
  for (std::uint64_t n = 1; n <= 100; ++n) {
    write w = append(g1, n, 1, n, 1, 900);
    w.commit = log_index(n - 1);
    (*log)->submit(std::move(w));
    log->pump();
    if (n == 9) {
      log->spawn(running_wal::keep((*log)->read(g1, log_index(1), log_index(2), 1 << 20), &got));
      while (log->loop.run_one_ready()) {
      }
      late.swap_jobs(log->prepare_worker);
    }
    if (n % 10 == 0) (*log)->truncate_prefix(g1, {log_index(n - 2), term(1), {{node_id(1)}, {}, {}}}, log_index(n - 4));
  }
  CHECK((*log)->stats().segments_recycled > 5);
  REQUIRE(late.run_one());
  log->pump();
  REQUIRE((got && got->has_value()));
  CHECK(payload_of(got->value().front()) == std::string(900, 'b'));
}

// The log of a busy group does not grow for ever: old segments are reused.
TEST_CASE("segments that no group needs are recycled") {
  memory_files disk;
  auto log = start_wal(disk, 1, small_options(), {g1, g2});
  write vote{.group = g2,
             .number = raft::write_number(1),
             .hard = hard_state{term(7), node_id(2)},
             .install = {},
             .entries = {},
             .commit = {}};
  (*log)->submit(std::move(vote)); // an idle group, whose vote is only in the first segment
  log->pump();
  std::vector<group_snapshot> snapshots;
  std::uint64_t bytes_max = 0;
  for (std::uint64_t n = 1; n <= 200; ++n) {
    write w = append(g1, n, 1, n, 1, 900);
    w.commit = log_index(n - 1);
    (*log)->submit(std::move(w));
    log->pump();
    if (n % 10 == 0) {
      const snapshot_mark mark{log_index(n - 2), term(1), {{node_id(1)}, {}, {}}};
      snapshots = {{g1, mark}};
      (*log)->truncate_prefix(g1, mark, log_index(n - 4));
      log->pump();
    }
    bytes_max = std::max(bytes_max, disk.used_bytes());
  }
  const wal_stats s = (*log)->stats();
  CHECK(s.segments_opened > 40);
  CHECK(s.segments_recycled > 20);
  CHECK(bytes_max <= 12 * 16 * 1024);
  CHECK(s.disk_bytes == disk.used_bytes());
  CHECK(log->read(g1, 195, 195).error().code == error_code::compacted);
  CHECK(log->read(g1, 196, 200)->size() == 5);

  log.reset();
  disk.crash(3, memory_files::loss::everything);
  log = start_wal(disk, 2, small_options(), {g1, g2}, snapshots);
  REQUIRE((*log)->recovered().size() == 2);
  const recovered_group& busy = (*log)->recovered()[0];
  CHECK(busy.start.index == log_index(195));
  CHECK(busy.snapshot.index == log_index(198));
  CHECK(busy.last == log_index(200));
  CHECK((*log)->recovered()[1].hard == hard_state{term(7), node_id(2)});
}

// Snapshots and trailing entries depend on the disk space of the log. A slow writer uses a whole block for every write.
TEST_CASE("the log counts the disk space of a group") {
  memory_files disk;
  auto log = start_wal(disk, 1, small_options(), {g1, g2});
  CHECK((*log)->logged_since(g1, log_index(0)) == 0);
  CHECK((*log)->first_within(g1, 1000) == log_index(1));
  for (std::uint64_t n = 1; n <= 8; ++n) {
    (*log)->submit(append(g1, n, 1, n, 1, 100)); // one batch for each
    log->pump();
  }
  const auto check = [&](running_wal& l) {
    CHECK(l->logged_since(g1, log_index(8)) == 0);
    CHECK(l->logged_since(g1, log_index(7)) >= 2048); // without an opening

    CHECK(l->logged_since(g1, log_index(7)) < 3 * 4096);
    CHECK(l->logged_since(g1, log_index(2)) >= 5 * 4096);
    CHECK(l->logged_since(g1, log_index(2)) < 12 * 4096); // with the openings of the segments in between
    CHECK(l->first_within(g1, 0) == log_index(9));
    CHECK(l->first_within(g1, 100 * 4096) == log_index(1));
    const log_index within = l->first_within(g1, 5 * 4096);
    CHECK(l->logged_since(g1, within.prev()) <= 5 * 4096);
    CHECK(l->logged_since(g1, within.prev().prev()) > 5 * 4096);
  };
  check(*log);
  log.reset();
  log = start_wal(disk, 2, small_options(), {g1, g2});
  check(*log);

  // Two groups in one batch share its padding.
  (*log)->submit(append(g1, 9, 1, 9, 1, 900));
  (*log)->submit(append(g2, 1, 1, 1, 1, 900));
  log->pump();
  CHECK((*log)->logged_since(g1, log_index(8)) <= 3000);
  CHECK((*log)->logged_since(g2, log_index(0)) <= 3000);
  CHECK((*log)->logged_since(g1, log_index(8)) + (*log)->logged_since(g2, log_index(0)) >= 4000);
}

// The log's syncs share the disk with the preparation of the next segment. So that segment is written in small pieces,
// each synced before the next, only as fast as needed, and still in time.
TEST_CASE("the next segment is prepared in small durable pieces, slightly ahead of the log") {
  wal_options o = small_options();
  o.segment_bytes = std::size_t{1} << 20;
  const std::size_t piece = 2 * block_bytes; // and a cleared beginning
  memory_files disk;
  std::map<std::string, std::size_t> dirty;
  std::size_t dirty_most = 0;
  auto log = start_wal(disk, 1, o);
  disk.set_hook([&](const memory_files::operation& op) {
    if (op.call == memory_files::call::write) dirty_most = std::max(dirty_most, dirty[op.path] += op.bytes);
    if (op.call == memory_files::call::sync) dirty[op.path] = 0;
    return memory_files::fault::none;
  });
  std::uint64_t n = 0;
  std::uint64_t rolled = 0;
  while (rolled < 3) {
    const std::uint64_t opened = (*log)->stats().segments_opened;
    ++n;
    (*log)->submit(append(g1, n, 1, n, 1, 3000));
    // The preparation gets one step for each batch of the log.
    while (log->loop.run_one_ready() || log->log_worker.run_one()) {
    }
    log->prepare_worker.run_one();
    REQUIRE(log->done.persisted[g1] == raft::write_number(n)); // the log never waits for a segment
    if ((*log)->stats().segments_opened == opened) continue;
    ++rolled;
    log->pump(); // lets the preparation finish
    for (const std::string& path : disk.paths())
      if (path.ends_with(".log") && parse_segment_header(disk.contents(path)).state != header_state::good)
        CHECK(disk.contents(path).size() <= 8 * piece);
  }
  CHECK(dirty_most <= piece);
  CHECK((*log)->stats().segments_prepared >= 3);
}

// After a snapshot, the log wants its next segment early, to free the old ones. It continues to sync meanwhile. One
// sync of the whole new segment would stall it for 100 ms.
TEST_CASE("a segment that is wanted early is still synced in pieces") {
  wal_options o = small_options();
  o.segment_bytes = o.reserve_bytes = 512 * block_bytes; // a piece is one block
  o.batch_bytes_max = o.queued_bytes_max = 64 * block_bytes;
  memory_files disk;
  auto log = start_wal(disk, 1, o);
  std::uint64_t n = 0;
  while ((*log)->stats().segments_opened < 3) {
    ++n;
    (*log)->submit(append(g1, n, 1, n, 1, 8 * block_bytes));
    log->pump();
  }
  std::size_t dirty = 0;
  std::size_t dirty_most = 0;
  disk.set_hook([&](const memory_files::operation& op) {
    if (op.call == memory_files::call::write) dirty_most = std::max(dirty_most, dirty += op.bytes);
    if (op.call == memory_files::call::sync) dirty = 0;
    return memory_files::fault::none;
  });
  const snapshot_mark mark{log_index(n), term(1), {{node_id(1)}, {}, {}}};
  (*log)->truncate_prefix(g1, mark, mark.index.next());
  log->pump();
  CHECK((*log)->stats().segments_opened == 4);
  CHECK(dirty_most <= 8 * block_bytes);
  disk.set_hook({});
}

// The log keeps as many freed segments as a snapshot frees, and reuses them.
TEST_CASE("in steady state no new segment is prepared") {
  wal_options o = small_options();
  o.recycle_keep = 6;
  memory_files disk;
  auto log = start_wal(disk, 1, o);
  std::uint64_t prepared = 0;
  for (std::uint64_t n = 1; n <= 200; ++n) {
    (*log)->submit(append(g1, n, 1, n, 1, 900));
    log->pump();
    if (n % 10 != 0) continue;
    const snapshot_mark mark{log_index(n), term(1), {{node_id(1)}, {}, {}}};
    (*log)->truncate_prefix(g1, mark, mark.index.next());
    log->pump();
    if (n == 20) prepared = (*log)->stats().segments_prepared;
  }
  CHECK(prepared > 0);
  CHECK((*log)->stats().segments_prepared == prepared);
  CHECK((*log)->stats().segments_recycled > 60);
}

// The simulator must find this deliberate bug.
TEST_CASE("mutant: with the bug free_last_vote, the vote of an idle group is lost with its segment") {
  const planted_bug planted(bug::free_last_vote);
  const wal_options o = small_options();
  memory_files disk;
  std::vector<group_snapshot> snapshots;
  {
    auto log = start_wal(disk, 1, o, {g1, g2});
    (*log)->submit({.group = g2,
                    .number = raft::write_number(1),
                    .hard = hard_state{term(7), node_id(2)},
                    .install = {},
                    .entries = {},
                    .commit = {}});
    for (std::uint64_t n = 1; n <= 100; ++n) {
      (*log)->submit(append(g1, n, 1, n, 1, 900));
      log->pump();
      const snapshot_mark mark{log_index(n), term(1), {}};
      snapshots = {{g1, mark}};
      (*log)->truncate_prefix(g1, mark, mark.index.next());
      log->pump();
    }
  }
  auto log = start_wal(disk, 2, o, {g1, g2}, snapshots);
  REQUIRE((*log)->recovered().size() == 2);
  CHECK((*log)->recovered()[1].hard == hard_state{});
}

// In the simulator, an entry may exceed a segment.
TEST_CASE("an entry that exceeds a segment makes its segment longer") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    (*log)->submit(append(g1, 1, 1, 1, 1, 100'000));
    (*log)->submit(append(g1, 2, 1, 2, 1, 10));
    (*log)->submit(append(g1, 3, 1, 3, 1, 50'000));
    log->pump();
    CHECK(log->read(g1, 1, 3)->size() == 3);
  }
  disk.crash(1, memory_files::loss::everything);
  auto log = start_wal(disk, 2);
  CHECK(payload_of(log->read(g1, 1, 1)->front()).size() == 100'000);
  CHECK(payload_of(log->read(g1, 3, 3)->front()).size() == 50'000);
}

// A leader may submit many entries at once. A write that exceeds a segment is stored in parts, and is durable when the
// last part is.
TEST_CASE("a write that exceeds a segment is stored in several batches") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  (*log)->submit(append(g1, 1, 1, 1, 60, 900));
  std::uint64_t longest = 0;
  while (log->log_worker.run_one() || log->prepare_worker.run_one() || log->loop.run_one_ready())
    for (const std::string& path : disk.paths())
      if (path.ends_with(".log")) longest = std::max<std::uint64_t>(longest, disk.contents(path).size());
  CHECK(log->done.persisted[g1] == raft::write_number(1));
  CHECK((*log)->stats().batches > 6);
  CHECK(longest == small_options().segment_bytes);
  CHECK(log->read(g1, 1, 60)->size() == 60);
  log.reset();
  disk.crash(1, memory_files::loss::everything);
  log = start_wal(disk, 2);
  CHECK((*log)->recovered().front().last == log_index(60));
}

// Otherwise a follower, whose batches are larger, uses up its reserve while the leader still accepts puts.
TEST_CASE("the same entries fill the same number of segments, however they arrive") {
  wal_options options;
  options.segment_bytes = options.reserve_bytes = std::size_t{1} << 20;
  constexpr std::uint64_t count = 60; // ten in each segment
  for (const std::uint64_t in_a_write : {1U, 3U, 4U, 12U})
    for (const std::uint64_t writes_at_once : {1U, 3U, 4U}) {
      CAPTURE(in_a_write);
      CAPTURE(writes_at_once);
      memory_files disk;
      auto log = start_wal(disk, 1, options);
      for (std::uint64_t n = 1; n <= count / in_a_write; ++n) {
        (*log)->submit(append(g1, n, 1, (n - 1) * in_a_write + 1, in_a_write, 100'000));
        if (n % writes_at_once == 0) log->pump();
      }
      log->pump();
      CHECK(log->done.persisted[g1] == raft::write_number(count / in_a_write));
      CHECK((*log)->stats().segments_opened == count / 10);
      CHECK((*log)->stats().queued_bytes == 0);
      log.reset();
      disk.crash(1, memory_files::loss::everything);
      CHECK((*start_wal(disk, 2, options))->recovered().front().last == log_index(count));
    }
}

// After a failed write or sync, the content of the disk is unknown.
TEST_CASE("a failed write or sync is reported once, acknowledges nothing and is not repeated") {
  for (const memory_files::call which : {memory_files::call::write, memory_files::call::sync}) {
    memory_files disk;
    auto log = start_wal(disk, 1);
    (*log)->submit(append(g1, 1, 1, 1, 1));
    log->pump();
    std::uint64_t calls = 0;
    disk.set_hook([&](const memory_files::operation& o) {
      if (o.call != which) return memory_files::fault::none;
      ++calls;
      return memory_files::fault::io;
    });
    (*log)->submit(append(g1, 2, 1, 2, 1));
    log->pump();
    (*log)->submit(append(g1, 3, 1, 3, 1));
    log->pump();
    CHECK(calls == 1);
    CHECK(log->done.persisted[g1] == raft::write_number(1));
    REQUIRE(log->done.failures.size() == 1);
    CHECK(log->done.failures[0].code == error_code::io);
    CHECK(log->done.failures[0].path.contains(".log"));
    CHECK((*log)->failed());
  }
}

// After a failed sync, the cache may differ from the disk. So the next start writes the end of the log again.
TEST_CASE("the end of a log whose sync failed is written and synced again at the next start") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    (*log)->submit(append(g1, 1, 1, 1, 1));
    log->pump();
    bool failed = false;
    disk.set_hook([&](const memory_files::operation& o) {
      if (o.call != memory_files::call::sync || failed) return memory_files::fault::none;
      failed = true;
      return memory_files::fault::io;
    });
    (*log)->submit(append(g1, 2, 1, 2, 1));
    log->pump();
    CHECK((*log)->failed());
  }
  disk.set_hook({});
  // The daemon restarts and reads entry 2 from the cache. Then the machine crashes.
  {
    CHECK((*start_wal(disk, 2))->recovered().front().last == log_index(2));
  }
  disk.crash(1, memory_files::loss::everything);
  auto log = start_wal(disk, 3);
  CHECK((*log)->recovered().front().last == log_index(2));
  CHECK(log->read(g1, 1, 2)->size() == 2);
}

// The normal stop of a daemon.
TEST_CASE("stop() waits for all submitted writes") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  for (std::uint64_t n = 1; n <= 50; ++n) (*log)->submit(append(g1, n, 1, n, 1, 1000));
  bool stopped = false;
  log->spawn(stop_and_tell(&**log, &stopped));
  while (!stopped) {
    log->loop.run_one_ready();
    log->log_worker.run_one();
    log->prepare_worker.run_one();
  }
  CHECK(log->log_worker.empty());
  CHECK(log->prepare_worker.empty());
  CHECK(log->done.persisted[g1] == raft::write_number(50));
}

// The entries that a truncation keeps may not be durable yet when it is requested.
TEST_CASE("a truncation waits until the entries it names are durable") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  (*log)->submit(append(g1, 1, 1, 1, 4));
  (*log)->truncate_prefix(g1, {log_index(4), term(1), {}}, log_index(4));
  (*log)->truncate_prefix(g1, {log_index(9), term(1), {}}, log_index(8));
  log->pump();
  CHECK(log->read(g1, 4, 4).has_value());
  (*log)->submit(append(g1, 2, 1, 5, 6));
  log->pump();
  (*log)->submit(append(g1, 3, 1, 11, 1));
  log->pump();
  CHECK(log->read(g1, 7, 7).has_error());
  CHECK(log->read(g1, 8, 11)->size() == 4);
}

TEST_CASE("the segments of a planned interval are reused") {
  const auto zeroed = [](std::uint64_t planned_segments) {
    memory_files disk;
    auto log = start_wal(disk, 1, small_options(), {g1});
    (*log)->claim_space(g1, {.interval_bytes = planned_segments * small_options().segment_bytes});
    for (std::uint64_t n = 1; n <= 400; ++n) {
      write w = append(g1, n, 1, n, 1, 900);
      w.commit = log_index(n);
      (*log)->submit(std::move(w));
      log->pump();
      if (n % 100 == 0) (*log)->truncate_prefix(g1, {log_index(n), term(1), {{node_id(1)}, {}, {}}}, log_index(n));
    }
    return (*log)->stats().segments_prepared;
  };
  CHECK(zeroed(100) * 3 < zeroed(0));
}

} // namespace quorumd::storage::test::wal_test
