#include "consensus/storage/wal_format.hpp"
#include "tests/consensus/storage/wal_rig.hpp"

#include <algorithm>
#include <array>

namespace quorumd::storage::test::wal_repair_test {

using quorumd::testing::memory_files;

namespace {

/// A log with one entry in each batch. The last batch proves that the others were durable.
std::unique_ptr<memory_files> log_of(std::uint64_t entries, std::size_t payload = 1000) {
  auto disk = std::make_unique<memory_files>();
  auto log = start_wal(*disk, 1);
  for (std::uint64_t n = 1; n <= entries; ++n) {
    write w = append(g1, n, 1, n, 1, payload);
    w.hard = hard_state{term(1), node_id(2)};
    (*log)->submit(std::move(w));
    log->pump();
  }
  return disk;
}

/// Offset of the first payload's bytes in the batch.
constexpr std::uint64_t payload_at = batch_header_bytes + (16 + 16) + (16 + 16) + entry_header_bytes;

/// A member whose log is undamaged.
struct other_member {
  const memory_files& sound;
  memory_files& disk;
  std::vector<log_index> asked{};

  entry_repair repair() {
    return [this](std::span<const lost_entry> lost, const error&) -> result<void> {
      for (const lost_entry& l : lost) {
        asked.push_back(l.header.index);
        const std::vector<std::byte> all = sound.contents(l.path);
        const auto payload = std::span(all).subspan(l.offset + entry_header_bytes, l.header.payload_bytes);
        const entry e = entry::make(l.header.group, l.header.term, l.header.index, l.header.kind, payload);
        const result<bool> restored = restore_entry(disk, l, e);
        if (!restored) return restored.error();
        REQUIRE(*restored);
      }
      return {};
    };
  }
};

result<std::unique_ptr<wal>> open_with(memory_files& disk, const entry_repair& repair,
                                       std::span<const group_snapshot> snapshots = {}) {
  static counting_entropy random(7);
  return wal::open(disk, wal_directory, small_options(), random, snapshots, {}, repair);
}

/// Whether the log opens and holds these entries with their original content.
void check_entries(result<std::unique_ptr<wal>> opened, std::uint64_t first, std::uint64_t last) {
  REQUIRE_MESSAGE(opened.has_value(), opened.error().message());
  running_wal log(std::move(*opened), {g1});
  const auto all = log.read(g1, first, last);
  REQUIRE(all.has_value());
  REQUIRE(all->size() == last - first + 1);
  for (const entry& e : *all)
    CHECK(payload_of(e) == std::string(e.payload().size(), static_cast<char>('a' + e.index().value() % 26)));
}

} // namespace

// Every byte of a batch in the middle is damaged once. A payload is repaired, and padding does not matter. Any other
// damage is refused, even if another member could help.
TEST_CASE("only payloads of a damaged batch are repaired") {
  const auto whole = log_of(5);
  const std::vector<std::uint64_t> batches = batches_of(*whole, 2);
  REQUIRE(batches.size() == 4);
  const std::uint64_t begin = batches[1]; // batch of entry 4
  std::array<int, 3> met{};
  for (std::uint64_t at = 0; at < batches[2] - begin; at += at < 1200 ? 3 : 97) {
    auto disk = whole->copy();
    disk->flip(segment_path(2), begin + at, std::byte{0x10});
    INFO("byte " << at << " of the batch");
    other_member other{*whole, *disk};
    auto opened = open_with(*disk, other.repair());
    if (at >= payload_at && at < payload_at + 1000) {
      ++met[0];
      CHECK(other.asked == std::vector<log_index>{log_index(4)});
      CHECK((*opened)->damage().empty());
      check_entries(std::move(opened), 1, 5);
      CHECK(disk->contents(segment_path(2)) != whole->contents(segment_path(2))); // the start has continued the log
      CHECK_FALSE(open_error(*disk));
    } else if (is_padding(*whole, 2, begin + at)) {
      ++met[1];
      CHECK(other.asked.empty());
      REQUIRE(opened.has_value());
      REQUIRE((*opened)->damage().size() == 1);
      CHECK((*opened)->damage().front().offset == begin);
      check_entries(std::move(opened), 1, 5);
    } else {
      ++met[2];
      CHECK(other.asked.empty());
      REQUIRE(opened.has_error());
      CHECK(opened.error().code == error_code::corrupt);
      CHECK(opened.error().offset == begin);
    }
  }
  CHECK(std::all_of(met.begin(), met.end(), [](int n) { return n > 20; }));
}

// No later batch proves that this one was durable, but the extent does.
TEST_CASE("the only batch of the newest segment is repaired too") {
  const auto whole = log_of(3);
  REQUIRE(batches_of(*whole, 2).size() == 2);
  int repaired = 0;
  for (std::uint64_t at = block_bytes; at < 2 * block_bytes; at += 7) {
    auto disk = whole->copy();
    disk->flip(segment_path(2), at);
    INFO("byte " << at << " of the segment");
    other_member other{*whole, *disk};
    auto opened = open_with(*disk, other.repair());
    if (other.asked.empty() && !is_padding(*whole, 2, at)) {
      REQUIRE(opened.has_error());
      CHECK(opened.error().path == segment_path(2));
      continue;
    }
    repaired += other.asked.empty() ? 0 : 1;
    check_entries(std::move(opened), 1, 3);
    CHECK_FALSE(open_error(*disk));
  }
  CHECK(repaired >= 1000 / 7);
}

TEST_CASE("an interrupted start loses no last batch that it could read or repair") {
  const auto whole = log_of(3);
  const std::vector<std::byte> bytes = whole->contents(segment_path(2));
  const auto in_payload =
      static_cast<std::uint64_t>(std::ranges::search_n(bytes, 100, std::byte{'d'}).end() - bytes.begin());
  for (const std::uint64_t damaged : {in_payload, std::uint64_t{2 * block_bytes - 1}})
    for (std::uint64_t at = 1, seed = 0;; at += ++seed % 4 == 0 ? 1 : 0) {
      INFO("byte " << damaged << " is damaged, and the start stops at operation " << at);
      auto disk = whole->copy();
      disk->flip(segment_path(2), damaged);
      other_member other{*whole, *disk};
      const std::uint64_t stop = disk->count().operations + at;
      disk->set_hook([stop](const memory_files::operation& op) {
        return op.changes() && op.number >= stop ? memory_files::fault::freeze : memory_files::fault::none;
      });
      if (open_with(*disk, other.repair()).has_value()) break;
      disk->set_hook({});
      disk->crash(seed);
      check_entries(open_with(*disk, other.repair()), 1, 3);
    }
}

// No other member is reachable or has the entry. The message names the entry and the file.
TEST_CASE("the error for a payload that cannot be repaired names the entry") {
  const auto disk = log_of(5);
  const std::uint64_t begin = batches_of(*disk, 2)[1];
  disk->flip(segment_path(2), begin + payload_at + 7);
  const std::vector<std::byte> damaged = disk->contents(segment_path(2));
  const auto check = [&](const error& e) {
    CHECK(e.code == error_code::corrupt);
    CHECK(e.path == segment_path(2));
    CHECK(e.offset == begin + payload_at - entry_header_bytes);
    CHECK(e.group == g1);
    CHECK(e.index == log_index(4));
    CHECK(e.message().contains("treat this member as lost"));
  };
  check(*open_error(*disk));
  const auto nobody = [](std::span<const lost_entry>, const error&) -> result<void> {
    return error(error_code::not_found, "", "nobody is there");
  };
  const auto refused = open_with(*disk, nobody);
  REQUIRE(refused.has_error());
  check(refused.error());
  CHECK(refused.error().message().contains("nobody is there"));
  // Entries of another term, or with another payload of the same length, are rejected.
  const auto liar = [&](std::span<const lost_entry> lost, const error&) -> result<void> {
    REQUIRE(lost.size() == 1);
    const std::string right(1000, 'e');
    CHECK_FALSE(*restore_entry(*disk, lost[0], make_entry(g1, 2, 4, right)));
    CHECK_FALSE(*restore_entry(*disk, lost[0], make_entry(g1, 1, 4, std::string(1000, 'x'))));
    CHECK_FALSE(*restore_entry(*disk, lost[0], make_entry(g1, 1, 5, right)));
    return {};
  };
  const auto again = open_with(*disk, liar);
  REQUIRE(again.has_error());
  check(again.error());
  CHECK(disk->contents(segment_path(2)) == damaged);
}

// After a power cut during the repair, the next start repairs the log or finds it whole.
TEST_CASE("a crash during the repair loses nothing") {
  const auto whole = log_of(8, 2000);
  int repaired_later = 0;
  for (std::uint64_t at = 1; at < 40; ++at) {
    auto disk = whole->copy();
    for (const std::uint64_t sequence : {1, 2})
      for (const std::uint64_t byte : {0, 700, 1999})
        disk->flip(segment_path(sequence), batches_of(*whole, sequence)[1] + payload_at + byte);
    disk->set_hook([&](const memory_files::operation& op) {
      return op.changes() && op.number >= at ? memory_files::fault::freeze : memory_files::fault::none;
    });
    other_member first{*whole, *disk};
    {
      const auto opened = open_with(*disk, first.repair());
    }
    disk->set_hook({});
    disk->crash(at);
    INFO("crash before operation " << at);
    other_member second{*whole, *disk};
    check_entries(open_with(*disk, second.repair()), 1, 8);
    if (!second.asked.empty()) ++repaired_later;
  }
  CHECK(repaired_later > 1);
  CHECK(repaired_later < 39);
}

// An entry of an earlier term that was overwritten exists nowhere else. The same is true for an entry that every member
// has compacted. The log may still contain damaged copies of them.
TEST_CASE("damaged entries that the log no longer needs do not matter") {
  memory_files disk;
  std::vector<group_snapshot> snapshots;
  std::uint64_t lost = 0;
  {
    auto log = start_wal(disk, 1, small_options(), {g1, g2});
    SUBCASE("overwritten") {
      (*log)->submit(append(g1, 1, 1, 1, 3));
      log->pump();
      (*log)->submit(append(g1, 2, 2, 2, 4));
      lost = 2;
    }
    SUBCASE("before the log's start, in one run with live entries") {
      (*log)->submit(append(g1, 1, 1, 1, 5));
      log->pump();
      const snapshot_mark mark{log_index(3), term(1), {{node_id(1)}, {}, {}}};
      snapshots = {{g1, mark}};
      (*log)->truncate_prefix(g1, mark, log_index(4));
      lost = 2;
    }
    log->pump();
    (*log)->submit(append(g2, 1, 1, 1, 1));
    log->pump();
  }
  const std::uint64_t second = entry_encoded_bytes(100) * (lost - 1);
  disk.flip(segment_path(1),
            batches_of(disk, 1)[1] + payload_at - 32 + second + 50); // their record follows no hard state
  auto opened = open_with(disk, {}, snapshots);
  REQUIRE_MESSAGE(opened.has_value(), opened.error().message());
  REQUIRE((*opened)->damage().size() == 1);
  CHECK((*opened)->recovered().front().last == log_index(5));
  running_wal log(std::move(*opened), {g1, g2});
  const log_index first = log->recovered().front().start.index.next();
  CHECK(log.read(g1, first.value(), 5)->size() == 6 - first.value());

  // Live entries move to the end while other groups write, and are found there again.
  for (std::uint64_t n = 2; n <= 60; ++n) {
    log->submit(append(g2, n, 1, n, 1, 900));
    log.pump();
    const snapshot_mark mark{log_index(n), term(1), {{node_id(1)}, {}, {}}};
    log->truncate_prefix(g2, mark, mark.index.next());
    log.pump();
  }
  CHECK(log.done.failures.empty());
  CHECK(log->stats().moved_bytes > 0);
  CHECK(log.read(g1, first.value(), 5)->size() == 6 - first.value());
}

// The log starts after the damaged entries, and no other member is asked. Entries after the snapshot are needed.
TEST_CASE("the log starts after damaged entries that a snapshot covers") {
  const auto whole = log_of(8, 500);
  const std::vector<group_snapshot> snapshots{{g1, {log_index(6), term(1), {{node_id(1)}, {}, {}}}}};
  const auto damage = [&](memory_files& disk, std::uint64_t index) {
    for (std::uint64_t sequence = 1; sequence < 9; ++sequence)
      for (const std::uint64_t at : batches_of(disk, sequence)) {
        const std::vector<std::byte> all = disk.contents(segment_path(sequence));
        if (at + payload_at > all.size()) continue;
        const auto h = read_entry_header(std::span(all).subspan(at + payload_at - entry_header_bytes));
        if (h && h->index.value() == index) return disk.flip(segment_path(sequence), at + payload_at);
      }
    FAIL("there is no such entry");
  };
  auto covered = whole->copy();
  damage(*covered, 2);
  damage(*covered, 4);
  auto opened = open_with(*covered, {}, snapshots);
  REQUIRE_MESSAGE(opened.has_value(), opened.error().message());
  CHECK((*opened)->recovered().front().start.index == log_index(4));
  CHECK((*opened)->recovered().front().snapshot.index == log_index(6));
  CHECK(why_refused((*opened)->recovered().front()) == "");
  check_entries(std::move(opened), 5, 8);
  check_entries(open_with(*covered, {}, snapshots), 5, 8);

  auto both = whole->copy();
  damage(*both, 4);
  damage(*both, 7);
  other_member other{*whole, *both};
  check_entries(open_with(*both, other.repair(), snapshots), 5, 8);
  CHECK(other.asked == std::vector<log_index>{log_index(7)});
}

// The replay reads the configuration from the repaired payload.
TEST_CASE("a repaired entry defines the members") {
  memory_files whole;
  const std::string members(64, 'm');
  {
    auto log = start_wal(whole, 1);
    write w = append(g1, 1, 1, 1, 1);
    w.entries.front() = entry::make(g1, term(1), log_index(1), entry_kind::members, std::as_bytes(std::span(members)));
    (*log)->submit(std::move(w));
    log->pump();
    (*log)->submit(append(g1, 2, 1, 2, 1));
    log->pump();
  }
  const auto disk = whole.copy();
  disk->flip(segment_path(1), batches_of(whole, 1)[1] + payload_at - 32 + 10);
  other_member other{whole, *disk};
  const auto opened = open_with(*disk, other.repair());
  REQUIRE(opened.has_value());
  CHECK(other.asked.size() == 1);
  REQUIRE((*opened)->recovered().front().configurations.size() == 1);
  CHECK(payload_of((*opened)->recovered().front().configurations.front()) == members);
}

// A restart copies the last batch to the beginning of a new segment. Damage there must not count as an incomplete
// write.
TEST_CASE("the first batch of the newest segment is repaired too") {
  const auto whole = log_of(1);
  {
    auto log = start_wal(*whole, 2);
    for (std::uint64_t n = 2; n <= 3; ++n) {
      (*log)->submit(append(g1, n, 1, n, 1));
      log->pump();
    }
  }
  const std::string newest = segment_path(2);
  REQUIRE(batches_of(*whole, 2).size() == 4);
  const std::vector<std::byte> all = whole->contents(newest);
  const std::string payload(1000, 'b');
  const auto at = std::search(all.begin(), all.end(), reinterpret_cast<const std::byte*>(payload.data()),
                              reinterpret_cast<const std::byte*>(payload.data()) + payload.size());
  REQUIRE(at != all.end());
  const auto disk = whole->copy();
  disk->flip(newest, static_cast<std::uint64_t>(at - all.begin()));
  other_member other{*whole, *disk};
  check_entries(open_with(*disk, other.repair()), 1, 3);
  CHECK(other.asked == std::vector<log_index>{log_index(1)});
}

namespace {

/// The last batch holds a vote of g2, and entry 2 of g1 with a damaged payload. The owner of g1 can refetch it.
struct damaged_beside_a_vote {
  damaged_beside_a_vote() {
    options.refetched = g1;
    options.segment_bytes = 8 * block_bytes;
    SUBCASE("the seal proves the batch") {
      write_log(1, true);
    }
    SUBCASE("a restart has copied the batch") {
      write_log(1, true);
      REQUIRE_FALSE(open_error(disk, options));
      sequence = 2;
    }
    SUBCASE("the batch begins a segment, and only the extent proves it") {
      options.segment_bytes = 4 * block_bytes; // the next one is prepared at once, which raises the extent
      write_log(2, false);
      sequence = 2;
      REQUIRE(batches_of(disk, 2).size() == 2);
    }
  }

  void write_log(std::uint64_t batches_before, bool stops) {
    const auto log = start_wal(disk, 1, options, {g1, g2});
    for (std::uint64_t n = 1; n <= batches_before; ++n) {
      if (n == 1) (*log)->submit(append(g1, 1, 1, 1, 1));
      write unvoted = append(g2, n, 1, 1, 0);
      unvoted.hard = hard_state{term(1), node_id()};
      (*log)->submit(std::move(unvoted));
      log->pump();
    }
    write voted = append(g2, batches_before + 1, 1, 1, 1, 500);
    voted.hard = vote;
    (*log)->submit(std::move(voted));
    (*log)->submit(append(g1, 2, 1, 2, 1, 1000));
    if (stops) log->spawn((*log)->stop());
    log->pump();
  }
  /// Flips a bit in the payload that consists of this letter.
  void damage(char letter, std::size_t length) {
    const std::vector<std::byte> all = disk.contents(segment_path(sequence));
    const auto batch = std::span(all).subspan(batches_of(disk, sequence).rbegin()[1]);
    const auto found = std::ranges::search_n(batch, static_cast<std::ptrdiff_t>(length), std::byte(letter));
    REQUIRE_FALSE(found.empty());
    disk.flip(segment_path(sequence), static_cast<std::uint64_t>(found.data() - all.data()));
  }
  void check_start(memory_files& on) const {
    const auto log = start_wal(on, on.count().operations, options, {g1, g2});
    REQUIRE(log);
    CHECK_FALSE((*log)->damage().empty());
    CHECK((*log)->recovered().at(1).hard == vote);
    CHECK(log->read(g2, 1, 1).has_value());
    CHECK(log->read(g1, 1, 1).has_value());
    const auto damaged = log->read(g1, 2, 2);
    CHECK((damaged.has_error() && damaged.error().code == error_code::corrupt));
  }

  const hard_state vote{term(1), node_id(3)};
  wal_options options = small_options();
  memory_files disk;
  std::uint64_t sequence = 1;
};

} // namespace

TEST_CASE_FIXTURE(damaged_beside_a_vote, "each start reports a refetched entry that is damaged in the last batch") {
  damage('c', 1000);
  for (int starts = 0; starts < 3; ++starts) check_start(disk);
  {
    const auto log = start_wal(disk, 2, options, {g1, g2});
    (*log)->submit(append(g2, 1, 1, 2, 1));
    log->pump();
  }
  check_start(disk); // the copy is no longer the last batch
}

TEST_CASE_FIXTURE(damaged_beside_a_vote, "a damaged entry of another group in the last batch is not refetched") {
  damage('c', 1000);
  damage('b', 500);
  const std::optional<error> refusal = open_error(disk, options);
  CHECK((refusal && refusal->code == error_code::corrupt));
}

// The start removes the proofs that the batch was durable before its copy exists.
TEST_CASE_FIXTURE(damaged_beside_a_vote, "an interrupted start forgets no vote beside a damaged entry") {
  damage('c', 1000);
  disk.flip(segment_path(sequence), batches_of(disk, sequence).back() - 1); // padding
  for (std::uint64_t at = 1, seed = 0;; at += ++seed % 8 == 0 ? 1 : 0) {
    INFO("the start stops at operation " << at << ", seed " << seed);
    const auto copy = disk.copy();
    copy->set_hook([stop = copy->count().operations + at](const memory_files::operation& op) {
      return op.changes() && op.number >= stop ? memory_files::fault::freeze : memory_files::fault::none;
    });
    if (!open_error(*copy, options)) break;
    copy->set_hook({});
    copy->crash(seed);
    check_start(*copy);
  }
}

} // namespace quorumd::storage::test::wal_repair_test
