#include "consensus/storage/log_extent.hpp"
#include "consensus/storage/segment_pool.hpp"
#include "consensus/storage/wal_format.hpp"
#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/support/planted_bug.hpp"

#include <algorithm>
#include <set>

namespace quorumd::storage::test::wal_recovery_test {

using quorumd::testing::memory_files;

namespace {

/// Writes batches with one entry each, with a payload of that size.
void fill(running_wal& log, std::uint64_t first, std::uint64_t last, std::size_t bytes = 100) {
  for (std::uint64_t n = first; n <= last; ++n) {
    write w{.group = g1,
            .number = raft::write_number(n),
            .hard = hard_state{term(1), node_id(2)},
            .install = {},
            .entries = {},
            .commit = log_index(n - 1)};
    w.entries.push_back(make_entry(g1, 1, n, std::string(bytes, 'x')));
    log->submit(std::move(w));
    log.pump();
  }
}

/// The paths of the segments, in order.
std::vector<std::string> segments_of(const memory_files& disk) {
  std::vector<std::string> all = disk.paths();
  std::erase_if(all, [](const std::string& path) { return !path.ends_with(".log"); });
  return all;
}

struct written_block {
  std::string path;
  std::uint64_t offset = 0;
  std::vector<std::byte> bytes;
  std::uint64_t durable = 0; ///< the last entry that its batch calls durable
};

/// The headers and batches of a log that fill() wrote.
std::vector<written_block> blocks_of(const memory_files& disk) {
  std::vector<written_block> blocks;
  for (const std::string& path : segments_of(disk)) {
    const std::vector<std::byte> bytes = disk.contents(path);
    if (parse_segment_header(bytes).state != header_state::good) continue;
    for (std::uint64_t at = 0; at < bytes.size(); at += block_bytes) {
      const auto block = std::span(bytes).subspan(at, block_bytes);
      const auto batch = peek_batch_header(block);
      std::uint64_t durable = 0;
      record_reader records(block.subspan(batch_header_bytes, batch ? batch->length : 0));
      while (const std::optional<record> r = records.next())
        if (const auto* entries = std::get_if<entries_record>(&r->body)) durable = entries->first.value() - 1;
      if (batch || at == 0) blocks.push_back({path, at, {block.begin(), block.end()}, durable});
    }
  }
  return blocks;
}

log_index last_of(memory_files& disk, wal_options o = small_options()) {
  auto log = start_wal(disk, 77, o);
  if (!log || (*log)->recovered().empty()) return log_index(0);
  const recovered_group& g = (*log)->recovered().front();
  const auto all = log->read(g1, g.start.index.value() + 1, g.last.value());
  CHECK(all.has_value());
  return g.last;
}

} // namespace

// Raft case 83: the last write is truncated in every possible way, and no earlier write is lost.
TEST_CASE("case 83: an incomplete end is cut off, for any subset of the last batch's sectors") {
  memory_files whole;
  {
    fill(*start_wal(whole, 1), 1, 2, 3000);
  }
  const std::vector<std::uint64_t> at = batches_of(whole, 1);
  REQUIRE(at.size() == 4); // the offsets of the opening and of two batches, and the end
  const std::uint64_t begin = at[2];
  const std::uint64_t sectors = (at[3] - begin) / 512;
  REQUIRE(sectors == 8);
  for (std::uint64_t kept = 0; kept < (1u << sectors); ++kept) {
    auto disk = whole.copy();
    std::vector<std::byte> bytes = disk->contents(segment_path(1));
    for (std::uint64_t s = 0; s < sectors; ++s)
      if ((kept >> s & 1) == 0)
        std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(begin + s * 512), 512, std::byte{0});
    disk->set_contents(segment_path(1), bytes);
    // The last sector is padding, so it is zero anyway.
    const bool all_kept = (kept & 0x7f) == 0x7f;
    CHECK(last_of(*disk) == log_index(all_kept ? 2 : 1));
  }
}

// Raft case 83: if a later batch proves that a damaged one was durable, the damaged one is no incomplete end.
TEST_CASE("case 83: damage in the middle is refused at every sector, and the end is cut off") {
  memory_files whole;
  {
    auto log = start_wal(whole, 1);
    fill(*log, 1, 5, 1000); // two batches fit into the first segment
  }
  const std::vector<std::uint64_t> first = batches_of(whole, 1);
  const std::vector<std::uint64_t> second = batches_of(whole, 2);
  REQUIRE(first.size() == 4);
  REQUIRE(second.size() == 4);
  const std::uint64_t last_begin = second[2];
  int refused = 0;
  for (const std::uint64_t sequence : {1, 2}) {
    const std::uint64_t end = sequence == 1 ? first.back() : second.back();
    for (std::uint64_t offset = 0; offset < end; offset += 256) { // each sector twice: its first byte and its middle
      auto disk = whole.copy();
      disk->flip(segment_path(sequence), offset, std::byte{0x20});
      if (sequence == 2 && offset >= last_begin) {
        CHECK(last_of(*disk) == log_index(4));
        continue;
      }
      const std::optional<error> e = open_error(*disk);
      INFO("segment " << sequence << " offset " << offset);
      if (is_padding(whole, sequence, offset)) { // nothing is lost
        CHECK_FALSE(e.has_value());
        continue;
      }
      REQUIRE(e.has_value());
      CHECK(e->code == error_code::corrupt);
      CHECK(e->path.find("/data/wal") == 0);
      CHECK(e->offset.has_value());
      CHECK(e->message().contains("treat this member as lost"));
      if (sequence == 1 && offset >= block_bytes) {
        CHECK(e->path == segment_path(1));
        CHECK(e->group == g1);
        CHECK(e->index.has_value());
        // The message names the batch with the flipped byte, or the entry in it.
        const auto next = std::upper_bound(first.begin(), first.end(), offset);
        CHECK((*e->offset >= *std::prev(next) && *e->offset <= offset));
      }
      ++refused;
    }
  }
  CHECK(refused > 40);
}

TEST_CASE("several damaged blocks lose no entry that a whole batch calls durable") {
  wal_options options = small_options();
  options.segment_bytes = 6 * block_bytes;
  constexpr std::uint64_t entries = 12;
  options.slack_segments = entries; // no entry moves, so each keeps its block
  counting_entropy random(1);
  for (std::uint64_t history = 0; history < 30; ++history) {
    memory_files whole;
    for (std::uint64_t written = 0; written < entries;) {
      const std::uint64_t first = written + 1;
      written = std::min(entries, first + random.next() % 6);
      fill(*start_wal(whole, random.next(), options), first, written);
    }
    const std::vector<written_block> blocks = blocks_of(whole);
    REQUIRE(blocks.size() > entries);
    REQUIRE(std::ranges::max(blocks, {}, &written_block::durable).durable == entries - 1);
    if (history % 2 == 0) { // the next segment is not ready yet
      const segment_header newest = parse_segment_header(whole.contents(blocks.back().path)).header;
      REQUIRE(log_extent(whole, wal_directory).set(newest.sequence).has_value());
    }
    for (int trial = 0; trial < 200; ++trial) {
      // Damage far from the end would be refused first.
      std::set<std::size_t> hit;
      for (int i = 0; i < 2 + trial % 10; ++i) hit.insert(blocks.size() - 1 - random.next() % 9);
      const auto disk = whole.copy();
      std::uint64_t durable = 0;
      for (std::size_t i = 0; i < blocks.size(); ++i) {
        if (!hit.contains(i)) {
          durable = std::max(durable, blocks[i].durable);
          continue;
        }
        std::vector<std::byte> bytes = disk->contents(blocks[i].path);
        const auto place = std::span(bytes).subspan(blocks[i].offset, block_bytes);
        if (random.next() % 2 == 0)
          std::ranges::fill(place, std::byte{0});
        else // a misdirected write
          std::ranges::copy(blocks[i - 1 - random.next() % 4].bytes, place.begin());
        disk->set_contents(blocks[i].path, std::move(bytes));
      }
      INFO("history " << history << ", trial " << trial);
      if (const std::optional<error> e = open_error(*disk->copy()))
        CHECK(e->code == error_code::corrupt);
      else
        CHECK(last_of(*disk, options) >= log_index(durable));
    }
  }
}

TEST_CASE("the extent does not pass a segment before its first batch is durable") {
  memory_files disk;
  REQUIRE(disk.make_directory(wal_directory).has_value());
  const wal_options options = small_options();
  segment_pool pool(disk, wal_directory, options);
  pool.adopt(1, {}, {});
  const auto extent_after_work = [&] {
    pool.want_segment(segment_pool::need::to_continue);
    while (pool.has_work()) REQUIRE(pool.step().has_value());
    return log_extent(disk, wal_directory).read()->value_or(0);
  };
  CHECK(extent_after_work() == 1);
  REQUIRE(pool.take().has_value());
  CHECK(extent_after_work() == 1);
  pool.log_reached(2 * block_bytes);
  CHECK(extent_after_work() == 2);
}

TEST_CASE("the extent proves the loss of a whole segment, unless an earlier version wrote the log") {
  for (const bool is_earlier : {false, true}) {
    memory_files disk;
    REQUIRE(start_wal(disk, 1));
    if (is_earlier) {
      const segment_header h{.id = 0x5555555555555555, .sequence = 1, .oldest = 1, .first_number = 1};
      batch_builder builder;
      builder.begin();
      const std::span<const std::byte> bytes = builder.finish({.segment_id = h.id, .number = 1}, &h);
      disk.set_contents(segment_path(1), {bytes.begin(), bytes.end()});
    }
    for (const std::uint64_t sequence : {2, 3}) {
      REQUIRE(disk.open(segment_path(sequence), file_system::mode::truncate).has_value());
      disk.set_contents(segment_path(sequence), std::vector<std::byte>(small_options().segment_bytes));
    }
    REQUIRE(log_extent(disk, wal_directory).set(3).has_value());
    const std::optional<error> e = open_error(disk);
    CHECK((e ? e->path : "") == (is_earlier ? "" : segment_path(2)));
  }
}

TEST_CASE("a segment's id tells nothing about the third one after it") {
  const auto third_after = [](std::uint64_t id) {
    return next_segment_id(next_segment_id(next_segment_id(id, 1), 2), 3);
  };
  CHECK(third_after(0x5555555555555555) == third_after(0xaaaaaaaaaaaaaaaa));
}

// An operator or fsck removed a file. The newest segments contain acknowledged entries and votes too, and the rest of
// the log does not mention them.
TEST_CASE("a missing segment is refused, also one of the newest") {
  memory_files whole;
  {
    fill(*start_wal(whole, 1), 1, 12, 1000);
  }
  const std::vector<std::string> segments = segments_of(whole);
  REQUIRE(segments.size() > 4);
  for (std::size_t from = 0; from < segments.size(); ++from)
    for (std::size_t to = from; to < segments.size(); ++to) {
      auto disk = whole.copy();
      for (std::size_t i = from; i <= to; ++i) REQUIRE(disk->remove(segments[i]).has_value());
      const std::optional<error> e = open_error(*disk);
      INFO("without segments " << from << " to " << to);
      REQUIRE(e.has_value());
      CHECK(e->code == error_code::corrupt);
      CHECK(e->message().contains("missing"));
      CHECK(e->message().contains("treat this member as lost"));
    }
}

TEST_CASE("an emptied segment is refused before the next one is ready") {
  memory_files disk;
  {
    fill(*start_wal(disk, 1), 1, 4, 1000);
  }
  REQUIRE(log_extent(disk, wal_directory).set(2).has_value());
  disk.set_contents(segment_path(2), {});
  const std::optional<error> e = open_error(disk);
  REQUIRE(e.has_value());
  CHECK(e->path == segment_path(2));
  CHECK(e->message().contains("empty"));
}

TEST_CASE("the error for the only segment names damage as a cause") {
  memory_files disk;
  {
    fill(*start_wal(disk, 1), 1, 2);
  }
  disk.flip(segment_path(1), 0);
  disk.flip(segment_path(1), block_bytes);
  const std::optional<error> e = open_error(disk);
  REQUIRE(e.has_value());
  CHECK(e->message().contains("is damaged"));
}

TEST_CASE("a damaged first batch is named if the log has freed segments after writing it") {
  for (const std::uint64_t keep_from : {10, 14}) { // some earlier segments stay, or none
    memory_files disk;
    const std::vector<group_snapshot> snapshots{{g1, {log_index(13), term(1), {{node_id(1)}, {}, {}}}}};
    {
      auto log = start_wal(disk, 1);
      fill(*log, 1, 13, 1000);
      (*log)->truncate_prefix(g1, snapshots.front().mark, log_index(keep_from));
      log->pump();
    }
    std::uint64_t newest = 0;
    for (const std::string& path : segments_of(disk))
      newest = std::max(newest, parse_segment_header(disk.contents(path)).header.sequence);
    REQUIRE(batches_of(disk, newest).size() == 2);
    REQUIRE(log_extent(disk, wal_directory).set(newest).has_value());
    disk.flip(segment_path(newest), block_bytes);
    const std::optional<error> e = open_error(disk, small_options(), snapshots);
    REQUIRE(e.has_value());
    INFO(e->message());
    CHECK(e->message().contains("the first batch"));
    CHECK(e->message().contains("freed"));
  }
}

// Starts remove segments themselves, and so do interrupted starts.
TEST_CASE("a start never reports segments that starts have removed") {
  memory_files whole;
  {
    fill(*start_wal(whole, 1), 1, 12, 1000);
  }
  for (const std::size_t segment_blocks : {4, 8}) { // after a change of the size, the prepared segments are dropped
    wal_options o = small_options();
    o.segment_bytes = segment_blocks * block_bytes;
    for (std::uint64_t at = 1; at < 60; ++at) {
      auto disk = whole.copy();
      for (std::uint64_t restart = 0; restart < 3; ++restart) {
        const std::uint64_t stop = disk->count().operations + at;
        disk->set_hook([stop](const memory_files::operation& op) {
          return op.changes() && op.number >= stop ? memory_files::fault::freeze : memory_files::fault::none;
        });
        {
          counting_entropy random(restart);
          auto w = wal::open(*disk, wal_directory, o, random);
          if (w) running_wal(std::move(*w), {g1}).pump();
        }
        disk->set_hook({});
        disk->crash(at + restart);
      }
      INFO("crash before operation " << at << " of each start");
      CHECK(last_of(*disk, o) == log_index(12));
    }
  }
}

// A value may contain anything, even whole batches. A recycled segment still contains the values of its earlier use.
TEST_CASE("clients' data never counts as proof") {
  std::vector<std::byte> forged(block_bytes);
  {
    batch_builder b;
    b.begin();
    b.add_commit(g1, log_index(1));
    const auto bytes =
        b.finish({.segment_id = 7, .number = 1'000'000, .durable = 999'999, .length = 0, .records = 0}, nullptr);
    REQUIRE(bytes.size() == block_bytes);
    std::copy(bytes.begin(), bytes.end(), forged.begin());
  }
  // In the first block, four headers precede the value: those of the batch, the record, the run and the entry.
  std::string value(block_bytes - batch_header_bytes - 16 - 16 - entry_header_bytes, 'x');
  for (int i = 0; i < 2; ++i) value.append(reinterpret_cast<const char*>(forged.data()), forged.size());

  memory_files disk;
  std::uint64_t found = 0;
  auto log = start_wal(disk, 1);
  for (std::uint64_t n = 1; n <= 30; ++n) {
    write w{.group = g1,
            .number = raft::write_number(n),
            .hard = {},
            .install = {},
            .entries = {},
            .commit = log_index(n - 1)};
    w.entries.push_back(make_entry(g1, 1, n, value));
    (*log)->submit(std::move(w));
    log->pump();
    const snapshot_mark mark{log_index(n), term(1), {}};
    if (n % 3 == 0) (*log)->truncate_prefix(g1, mark, mark.index.next());
    log->pump();
    const std::vector<group_snapshot> snapshots{{g1, {log_index(n / 3 * 3), term(1), {}}}};
    auto after_crash = disk.copy();
    const std::optional<error> e =
        open_error(*after_crash, small_options(), n < 3 ? std::vector<group_snapshot>() : snapshots);
    INFO("after entry " << n << ": " << (e ? e->message() : ""));
    CHECK_FALSE(e.has_value());
    // Check that the values are in the segments.
    for (const std::string& path : segments_of(disk)) {
      const std::vector<std::byte> all = disk.contents(path);
      for (std::size_t at = 2 * block_bytes; at < all.size(); at += block_bytes)
        if (std::equal(forged.begin(), forged.end(), all.begin() + static_cast<std::ptrdiff_t>(at))) ++found;
    }
  }
  CHECK((*log)->stats().segments_recycled > 3);
  CHECK(found > 30);
}

namespace {

/// Leaves recycled segments, which contain old batches with correct checksums. Returns the last snapshot.
std::vector<group_snapshot> recycle_segments(memory_files& disk) {
  auto log = start_wal(disk, 1);
  for (std::uint64_t n = 1; n <= 40; ++n) {
    fill(*log, n, n, 900);
    const snapshot_mark mark{log_index(n), term(1), {}};
    if (n % 5 == 0) (*log)->truncate_prefix(g1, mark, mark.index);
    log->pump();
  }
  REQUIRE((*log)->stats().segments_recycled > 3);
  return {{g1, {log_index(40), term(1), {}}}};
}

} // namespace

TEST_CASE("old batches in a recycled segment are ignored") {
  memory_files whole;
  const std::vector<group_snapshot> snapshots = recycle_segments(whole);
  auto honest = whole.copy();
  auto log = start_wal(*honest, 5, small_options(), {g1}, snapshots);
  CHECK((*log)->recovered().front().last == log_index(40));
}

TEST_CASE("mutant: a recovery that uses the old batches of a recycled segment goes wrong") {
  memory_files whole;
  const std::vector<group_snapshot> snapshots = recycle_segments(whole);
  const planted_bug planted(bug::accept_stale_batch);
  auto fooled = whole.copy();
  const std::optional<error> e = open_error(*fooled, small_options(), snapshots);
  if (e) {
    CHECK(e->code == error_code::corrupt);
  } else {
    auto again = whole.copy();
    auto wrong = start_wal(*again, 5, small_options(), {g1}, snapshots);
    CHECK((*wrong)->recovered().front().last != log_index(40));
  }
}

// Raft case 83: a log that ends before its commit index has lost entries.
TEST_CASE("case 83: a commit beyond the last entry refuses to start with a diagnosis") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    fill(*log, 1, 3);
    (*log)->submit({.group = g1,
                    .number = raft::write_number(4),
                    .hard = {},
                    .install = {},
                    .entries = {},
                    .commit = log_index(9)});
    log->pump();
  }
  const std::optional<error> e = open_error(disk);
  REQUIRE(e.has_value());
  CHECK(e->code == error_code::corrupt);
  CHECK(e->group == g1);
  CHECK(e->index == log_index(3));
  CHECK(e->message().contains("9 is known to be committed"));
}

// Another version of quorumd wrote the files: a newer one, or one whose commands had no envelope.
TEST_CASE("the error for a segment of another format version names the version") {
  for (const std::uint32_t other : {wal_format_version - 1, wal_format_version + 1}) {
    memory_files disk;
    {
      fill(*start_wal(disk, 1), 1, 2);
    }
    std::vector<std::byte> bytes = disk.contents(segment_path(1));
    const segment_header h = parse_segment_header(bytes).header;
    std::vector<std::byte> block(block_bytes); // with a correct checksum
    encode(h, std::span<std::byte, block_bytes>(block.data(), block_bytes), other);
    std::copy(block.begin(), block.end(), bytes.begin());
    disk.set_contents(segment_path(1), bytes);
    const std::optional<error> e = open_error(disk);
    REQUIRE(e.has_value());
    CHECK(e->code == error_code::version);
    CHECK(e->message().contains("format version " + std::to_string(other)));
  }
}

// After kill -9, the last batch may be only in the page cache. It is copied and synced before the log is used.
TEST_CASE("the last batch is durable in a new segment once the log is open") {
  memory_files disk;
  auto log = start_wal(disk, 1);
  fill(*log, 1, 2);
  // The write reaches the cache, and the process is killed before the sync.
  disk.set_hook([](const memory_files::operation& o) {
    return o.call == memory_files::call::sync ? memory_files::fault::freeze : memory_files::fault::none;
  });
  fill(*log, 3, 3);
  log.reset();
  disk.set_hook({});
  disk.crash(1, memory_files::loss::nothing); // kills only the process: the data is visible, but may not be durable
  const std::uint64_t syncs = disk.count().syncs;
  counting_entropy random(4);
  auto opened = wal::open(disk, wal_directory, small_options(), random);
  REQUIRE(opened.has_value());
  CHECK((*opened)->recovered().front().last == log_index(3));
  CHECK(disk.count().syncs > syncs);
  opened = error();
  disk.crash(2, memory_files::loss::everything);
  CHECK(last_of(disk) == log_index(3));
}

// A start copies the last batch into a new segment and cuts it off the old one. If a power cut restored that batch, and
// the next segment's header were damaged, the next segment would look as if it had never been used. Acknowledged
// entries and votes would be lost. So the cut must be durable. If it is not, because an earlier version made it, the
// batches that follow prove the loss.
TEST_CASE("a batch that a start cut off does not reappear and hide a damaged header") {
  memory_files disk;
  {
    fill(*start_wal(disk, 1), 1, 2);
  }
  const std::vector<std::byte> uncut = disk.contents(segment_path(1));
  const std::uint64_t cut = batches_of(disk, 1).at(2);
  {
    fill(*start_wal(disk, 2), 3, 3);
  }
  disk.crash(3, memory_files::loss::everything);
  CHECK(disk.contents(segment_path(1)).size() == cut);
  for (const bool durable : {true, false}) {
    if (!durable) disk.set_contents(segment_path(1), uncut);
    CHECK(last_of(*disk.copy()) == log_index(3));
    for (std::uint64_t offset = 0; offset < block_bytes; offset += 64) {
      auto damaged = disk.copy();
      damaged->flip(segment_path(2), offset, std::byte{0x20});
      INFO("durable " << durable << " offset " << offset);
      const std::optional<error> e = open_error(*damaged);
      REQUIRE(e.has_value());
      CHECK(e->code == error_code::corrupt);
    }
  }
}

// The supervisor needs to know that the process is alive.
TEST_CASE("recovery reports its progress") {
  memory_files disk;
  {
    fill(*start_wal(disk, 1), 1, 20, 900);
  }
  std::uint64_t calls = 0;
  std::uint64_t before = 0;
  counting_entropy random(4);
  const auto opened =
      wal::open(disk, wal_directory, small_options(), random, {}, [&](std::uint64_t done, std::uint64_t total) {
        ++calls;
        CHECK(done >= before);
        CHECK(done <= total);
        before = done;
      });
  REQUIRE(opened.has_value());
  CHECK(calls >= 20);
}

// Raft case 62: a crash after the snapshot was published, and before the log recorded it.
TEST_CASE("case 62: the log is aligned with a newer snapshot when it opens") {
  memory_files whole;
  {
    fill(*start_wal(whole, 1), 1, 5);
  }
  const configuration members{{node_id(1), node_id(2), node_id(3)}, {}, {}};
  const auto recovered = [&](memory_files& disk, const snapshot_mark& mark) {
    const std::vector<group_snapshot> snapshots{{g1, mark}};
    recovered_group g;
    for (std::uint64_t restart = 1; restart < 4; ++restart) {
      auto log = start_wal(disk, restart, small_options(), {g1}, snapshots);
      g = (*log)->recovered().front();
    }
    return g;
  };
  SUBCASE("after the log's end: the log starts again after it, and the vote stays") {
    const recovered_group g = recovered(whole, {log_index(9), term(1), members});
    CHECK(g.start == snapshot_mark{log_index(9), term(1), members});
    CHECK(g.last == log_index(9));
    CHECK(g.runs.empty());
    CHECK(g.commit == log_index(9));
    CHECK(g.hard == hard_state{term(1), node_id(2)});
  }
  SUBCASE("in a term that the log has not recorded: the log adopts the term without a vote") {
    const recovered_group g = recovered(whole, {log_index(9), term(3), members});
    CHECK(g.start == snapshot_mark{log_index(9), term(3), members});
    CHECK(g.hard == hard_state{term(3), node_id()});
  }
  SUBCASE("in conflict with the log: the same") {
    const recovered_group g = recovered(whole, {log_index(5), term(3), members});
    CHECK(g.last == log_index(5));
    CHECK(g.start.term == term(3));
    CHECK(g.runs.empty());
  }
  SUBCASE("inside the log: nothing is lost, and the commit index advances") {
    const recovered_group g = recovered(whole, {log_index(5), term(1), members});
    CHECK(g.start.index == log_index(0));
    CHECK(g.last == log_index(5));
    CHECK(g.commit == log_index(5));
  }
}

// A snapshot ends inside a term, and the next leader overwrites all later entries of that term. The log is valid
// although that term has no entries left.
TEST_CASE("case 83: a term whose last entries are overwritten right after the log's start is forgotten") {
  memory_files disk;
  const snapshot_mark mark{log_index(10), term(1), {{node_id(1)}, {}, {}}};
  const auto append = [](running_wal& log, std::uint64_t number, std::uint64_t t, std::uint64_t first,
                         std::uint64_t last) {
    write w{.group = g1,
            .number = raft::write_number(number),
            .hard = hard_state{term(t), node_id(2)},
            .install = {},
            .entries = {},
            .commit = {}};
    for (std::uint64_t i = first; i <= last; ++i) w.entries.push_back(make_entry(g1, t, i, "x"));
    log->submit(std::move(w));
    log.pump();
  };
  {
    auto log = start_wal(disk, 1);
    append(*log, 1, 1, 1, 15);
    (*log)->truncate_prefix(g1, mark, log_index(11));
    log->pump();
    append(*log, 2, 2, 11, 12);
  }
  const std::vector<group_snapshot> snapshots{{g1, mark}};
  auto log = start_wal(disk, 2, small_options(), {g1}, snapshots);
  const recovered_group& g = (*log)->recovered().front();
  CHECK(g.start == mark);
  CHECK(g.last == log_index(12));
  REQUIRE(g.runs.size() == 1);
  CHECK(g.runs[0].first == log_index(11));
  CHECK(g.runs[0].term == term(2));
  CHECK(why_refused(g) == "");
}

// The snapshot directory was lost, or restored from an old copy.
TEST_CASE("a log that starts after every snapshot is refused") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    fill(*log, 1, 5);
    (*log)->truncate_prefix(g1, {log_index(4), term(1), {}}, log_index(5));
    log->pump();
  }
  CHECK(open_error(disk)->code == error_code::corrupt);
  const std::vector<group_snapshot> old{{g1, {log_index(2), term(1), {}}}};
  const std::optional<error> e = open_error(disk, small_options(), old);
  REQUIRE(e.has_value());
  CHECK(e->index == log_index(4));
  const std::vector<group_snapshot> good{{g1, {log_index(4), term(1), {}}}};
  CHECK_FALSE(open_error(disk, small_options(), good));
}

TEST_CASE("the journal opens without a snapshot after it has dropped entries") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1, small_options(), {journal_group});
    write w = append(journal_group, 1, 1, 1, 5);
    w.hard = hard_state{term(1), {}};
    (*log)->submit(std::move(w));
    log->pump();
    (*log)->truncate_prefix(journal_group, {log_index(3), term(1), {}}, log_index(4));
    log->pump();
  }
  counting_entropy random(2);
  const auto opened = wal::open(disk, wal_directory, small_options(), random, {});
  REQUIRE(opened.has_value());
  CHECK((*opened)->recovered().at(0).start.index == log_index(3));
  const auto kept = (*opened)->read_now(journal_group, log_index(4), log_index(5), 1 << 20);
  REQUIRE(kept.has_value());
  REQUIRE(kept->size() == 2);
  CHECK(payload_of(kept->back()) == std::string(100, 'f'));
}

} // namespace quorumd::storage::test::wal_recovery_test
