#include "consensus/storage/log_seal.hpp"
#include "consensus/storage/wal_recovery.hpp"
#include "tests/consensus/storage/wal_rig.hpp"

#include <algorithm>
#include <chrono>

// How a start tells a damaged end of the log from a torn write, and what it remembers of that end.
namespace quorumd::storage::test::wal_seal_test {
namespace {

using namespace std::chrono_literals;
using quorumd::testing::memory_files;

wal_options one_segment() {
  wal_options o = small_options();
  o.segment_bytes = 16 * block_bytes;
  return o;
}

/// A running log with three batches. The last one has a vote in term 2, and entry 3.
struct written_log {
  written_log() {
    log->spawn((*log)->run_seals());
    put(1, {term(1), node_id(1)});
    put(2, {term(1), node_id(1)});
    put(3, last_vote);
  }

  void put(std::uint64_t index, hard_state hard) {
    write w = append(g1, index, hard.term.value(), index, 1);
    w.hard = hard;
    w.commit = log_index(index - 1);
    (*log)->submit(std::move(w));
    log->pump();
  }
  void pass(coro::duration time) {
    log->clock.advance(time);
    log->loop.post([this] { log->loop.timers().fire_due(); });
    log->pump();
  }
  void stop() {
    log->spawn((*log)->stop());
    log->pump();
  }
  [[nodiscard]] std::unique_ptr<memory_files> after_power_cut() const {
    return disk.crashed_copy(1, memory_files::loss::everything);
  }
  [[nodiscard]] std::uint64_t last_batch_at() const { return batches_of(disk, 1).rbegin()[1]; }

  const hard_state last_vote{term(2), node_id(3)};
  const log_position last_entry{term(2), log_index(3)};
  memory_files disk;
  std::unique_ptr<running_wal> log = start_wal(disk, 1, one_segment());
};

/// Opens the log as a member of a cluster does.
std::unique_ptr<running_wal> start_member(memory_files& disk, const wal_options& o = one_segment()) {
  static counting_entropy random(7);
  auto opened = wal::open(disk, wal_directory, o, random, {}, {}, {}, [](const lost_end&) { return result<void>(); });
  if (!opened && disk.frozen()) return nullptr;
  REQUIRE_MESSAGE(opened.has_value(), (opened ? "" : opened.error().message()));
  return std::make_unique<running_wal>(std::move(*opened), std::vector{g1});
}

recovered_group as_member(memory_files& disk) {
  return (*start_member(disk))->recovered().at(0);
}

void shorten(memory_files& disk, std::uint64_t bytes) {
  std::vector<std::byte> all = disk.contents(segment_path(1));
  all.resize(bytes);
  disk.set_contents(segment_path(1), std::move(all));
}

void erase_from(memory_files& disk, std::uint64_t offset) {
  shorten(disk, offset);
  shorten(disk, one_segment().segment_bytes);
}

void freeze_after(memory_files& disk, std::uint64_t operations) {
  disk.set_hook([stop = disk.count().operations + operations](const memory_files::operation& op) {
    return op.changes() && op.number >= stop ? memory_files::fault::freeze : memory_files::fault::none;
  });
}

} // namespace

TEST_CASE_FIXTURE(written_log, "after a stop, no flipped bit of the last batch passes for a torn write") {
  stop();
  for (std::uint64_t offset = last_batch_at(); offset < last_batch_at() + 400; ++offset) {
    CAPTURE(offset);
    const auto damaged = after_power_cut();
    damaged->flip(segment_path(1), offset);
    const std::optional<error> refusal = open_error(*damaged->copy(), one_segment());
    const recovered_group g = as_member(*damaged);
    CHECK(g.hard == last_vote);
    if (g.last == last_entry.index) { // only padding was hit
      CHECK_FALSE(refusal);
      CHECK_FALSE(g.lost);
    } else {
      CHECK((refusal && refusal->code == error_code::corrupt));
      CHECK(g.lost == last_entry);
    }
  }
}

TEST_CASE_FIXTURE(written_log, "after a stop, a short or erased segment has lost exactly what the seal names") {
  stop();
  for (std::uint64_t offset = 2 * block_bytes; offset <= last_batch_at(); offset += 512)
    for (const auto damage : {shorten, erase_from}) {
      CAPTURE(offset);
      const auto damaged = after_power_cut();
      damage(*damaged, offset);
      const recovered_group g = as_member(*damaged);
      CHECK(g.hard == last_vote);
      CHECK(g.lost == last_entry);
    }
}

TEST_CASE_FIXTURE(written_log, "a stopped log that loses only unused space or a commit index lacks nothing") {
  (*log)->submit({.group = g1, .number = {}, .hard = {}, .install = {}, .entries = {}, .commit = log_index(3)});
  stop();
  for (const std::uint64_t bytes : {last_batch_at(), last_batch_at() + block_bytes}) {
    const auto damaged = after_power_cut();
    shorten(*damaged, bytes);
    const auto again = start_wal(*damaged, 2, one_segment());
    REQUIRE(again);
    CHECK((*again)->recovered().at(0).commit == log_index(3));
    CHECK_FALSE((*again)->lacks_entries());
    CHECK((*again)->damage().size() == 1);
  }
}

TEST_CASE_FIXTURE(written_log, "an idle log is sealed within a second, and only once") {
  const std::uint64_t before = (*log)->stats().seal_syncs;
  for (int i = 0; i < 2; ++i) pass(400ms);
  const auto damaged = after_power_cut();
  damaged->flip(segment_path(1), last_batch_at() + 150); // in the payload
  const recovered_group g = as_member(*damaged);
  CHECK(g.hard == last_vote);
  CHECK(g.lost == last_entry);
  for (int i = 0; i < 10; ++i) pass(1s);
  CHECK((*log)->stats().seal_syncs == before + 1);
}

TEST_CASE_FIXTURE(written_log, "a busy log gets no sync for its seal, which still survives a crash of the process") {
  const std::uint64_t before = (*log)->stats().seal_syncs;
  for (std::uint64_t index = 4; index < 12; ++index) {
    pass(300ms);
    put(index, last_vote);
  }
  CHECK((*log)->stats().seal_syncs == before);
  const auto damaged = disk.copy();
  erase_from(*damaged, last_batch_at());
  CHECK(as_member(*damaged).lost >= log_position{term(2), log_index(11)});
}

// The lost batches may have held any entries and votes of the terms that the seal allows.
TEST_CASE_FIXTURE(written_log, "a log that cannot tell what it has lost continues in a term that it has never used") {
  for (std::uint64_t t = 3; t < 9; ++t) {
    put(t + 1, {term(t), node_id(2)});
    for (const std::uint64_t bytes : {2 * block_bytes, last_batch_at()}) {
      const auto damaged = after_power_cut();
      shorten(*damaged, bytes);
      const recovered_group g = as_member(*damaged);
      CHECK(g.hard.term > term(t));
      CHECK(g.lost == log_position{g.hard.term, log_index()});
    }
  }
  CHECK((*log)->stats().seal_syncs == 4); // for every second term
}

TEST_CASE_FIXTURE(written_log, "a loss is remembered across starts and segments, until the log has the entries again") {
  stop();
  const auto damaged = after_power_cut();
  erase_from(*damaged, 3 * block_bytes);
  for (int start = 0; start < 3; ++start) {
    const auto again = start_member(*damaged, small_options());
    CHECK((*again)->recovered().at(0).lost == last_entry);
    for (std::uint64_t n = 1; n < 6; ++n) { // fills more than a segment
      (*again)->submit(append(g1, n, 1, 2, 1));
      again->pump();
    }
    CHECK((*again)->lacks_entries());
  }
  {
    const auto again = start_member(*damaged);
    (*again)->submit(append(g1, 1, 2, 3, 1));
    again->pump();
    CHECK_FALSE((*again)->lacks_entries());
  }
  CHECK_FALSE(as_member(*damaged).lost);
}

TEST_CASE_FIXTURE(written_log, "a second damage, of the header that records a loss, does not erase the loss") {
  stop();
  const auto damaged = after_power_cut();
  erase_from(*damaged, last_batch_at());
  {
    const auto again = start_member(*damaged);
    again->spawn((*again)->stop());
    again->pump();
  }
  damaged->flip(segment_path(2), 65);
  CHECK(as_member(*damaged).lost == last_entry);
}

TEST_CASE_FIXTURE(written_log, "a start that is interrupted anywhere does not forget the loss") {
  for (const bool is_stopped : {false, true}) {
    if (is_stopped) stop();
    for (std::uint64_t operations = 0; operations < 40; ++operations) {
      INFO("stopped " << is_stopped << ", crash before operation " << operations);
      const auto damaged = after_power_cut();
      shorten(*damaged, last_batch_at());
      freeze_after(*damaged, operations);
      (void)start_member(*damaged);
      damaged->set_hook({});
      damaged->crash(operations);
      const recovered_group g = as_member(*damaged);
      CHECK(g.lost >= last_entry);
      CHECK((g.hard == last_vote || g.hard.term > last_vote.term));
    }
  }
}

TEST_CASE_FIXTURE(written_log, "a refused start leaves the damaged log as it is") {
  stop();
  const auto damaged = after_power_cut();
  damaged->flip(segment_path(1), last_batch_at());
  const std::uint64_t syncs = damaged->count().syncs;
  const std::vector<std::byte> before = damaged->contents(segment_path(1));
  counting_entropy random(2);
  const auto refuse = [](const lost_end&) -> result<void> { return error(error_code::not_found, {}, "Nobody has it"); };
  const auto opened = wal::open(*damaged, wal_directory, one_segment(), random, {}, {}, {}, refuse);
  REQUIRE_FALSE(opened.has_value());
  CHECK(opened.error().code == error_code::corrupt);
  CHECK(opened.error().path == segment_path(1));
  CHECK(opened.error().detail.ends_with("Nobody has it"));
  CHECK(damaged->count().syncs == syncs);
  CHECK(damaged->contents(segment_path(1)) == before);
  CHECK(read_log(*damaged, wal_directory, {})->at(0).lost == last_entry);
}

TEST_CASE_FIXTURE(written_log, "a short segment without a seal is refused, because its votes are unknown") {
  const auto damaged = after_power_cut();
  REQUIRE(damaged->remove(join(wal_directory, seal_name)).has_value());
  CHECK(read_log(*damaged, wal_directory, {}).has_value());
  shorten(*damaged, last_batch_at());
  CHECK_FALSE(read_log(*damaged, wal_directory, {}).has_value());
}

TEST_CASE_FIXTURE(written_log, "damage of the seal alone costs nothing") {
  stop();
  for (const std::uint64_t offset : {0U, 20U, 60U, 4096U, 4116U, 4156U}) {
    const auto damaged = after_power_cut();
    damaged->flip(join(wal_directory, seal_name), offset);
    const auto again = start_wal(*damaged, 2, one_segment());
    REQUIRE(again);
    CHECK((*again)->recovered().at(0).last == last_entry.index);
  }
}

TEST_CASE_FIXTURE(written_log, "an interrupted start on a full volume does not take its own cut for damage") {
  wal_options o = one_segment();
  o.start_room_bytes = 2 * block_bytes;
  for (std::uint64_t operations = 0; operations < 40; ++operations) {
    CAPTURE(operations);
    const auto full = after_power_cut();
    full->set_capacity(full->used_bytes());
    freeze_after(*full, operations);
    (void)start_member(*full, o);
    full->set_hook({});
    full->crash(operations);
    CHECK_FALSE(open_error(*full, o));
  }
}

// A file system that copies on write needs space for every write.
TEST_CASE_FIXTURE(written_log, "a seal that cannot be written stays only while it is true") {
  const std::string path = join(wal_directory, seal_name);
  disk.set_hook([&](const memory_files::operation& op) {
    const bool is_refused = op.call == memory_files::call::write && op.path == path;
    return is_refused ? memory_files::fault::no_space : memory_files::fault::none;
  });
  pass(1s);
  CHECK(disk.exists(path));
  put(4, {term(3), node_id()});
  CHECK(log->done.persisted[g1] == raft::write_number(4));
  CHECK_FALSE(after_power_cut()->exists(path));
  disk.set_hook({});
  pass(1s);
  CHECK(seal_file(*after_power_cut(), wal_directory).read()->value().groups.at(g1).last.index == log_index(4));
}

// The cache outlives the process, so the second start still sees what the failed sync has lost.
TEST_CASE("a failed sync of a new segment, a restart and a power cut do not look like a lost end") {
  for (std::uint64_t failing = 1, syncs = 1; failing <= syncs; ++failing) {
    CAPTURE(failing);
    memory_files disk;
    syncs = 0;
    disk.set_hook([&](const memory_files::operation& o) {
      const bool fails = o.call == memory_files::call::sync && o.path.ends_with(".log") && ++syncs == failing;
      return fails ? memory_files::fault::io : memory_files::fault::none;
    });
    counting_entropy random(1);
    if (auto opened = wal::open(disk, wal_directory, small_options(), random, std::span<const group_snapshot>()))
      running_wal(std::move(*opened), {g1}).pump();
    syncs += syncs == failing ? 1 : 0; // a failure hides the later syncs
    disk.set_hook({});
    REQUIRE(start_wal(disk, 2));
    disk.crash(failing, memory_files::loss::everything);
    const auto log = start_wal(disk, 3);
    REQUIRE(log);
    CHECK_FALSE((*log)->lacks_entries());
  }
}

TEST_CASE("a seal has the documented bytes") {
  memory_files disk;
  REQUIRE(disk.make_directory(wal_directory).has_value());
  const log_seal seal{.segment_id = 2,
                      .batch = 3,
                      .closed = true,
                      .groups = {{group_id(4), {{term(5), node_id(6)}, {term(7), log_index(9)}, log_index(8)}}}};
  REQUIRE(seal_file(disk, wal_directory).write(seal).has_value());
  const std::vector<std::byte> bytes = disk.contents(join(wal_directory, seal_name));
  REQUIRE(bytes.size() == 2 * block_bytes);
  CHECK(std::ranges::equal(std::span(bytes).first(8), std::as_bytes(std::span("quorumdE", 8))));
  CHECK(bytes[12] == std::byte{1});
  std::size_t at = 16;
  for (const int field : {1, 2, 3, 1, 4, 5, 6, 7, 9, 8}) {
    CHECK(bytes[at] == static_cast<std::byte>(field));
    at += 8;
  }
  CHECK(*seal_file(disk, wal_directory).read() == seal);
}

} // namespace quorumd::storage::test::wal_seal_test
