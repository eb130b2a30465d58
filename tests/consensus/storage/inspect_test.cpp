#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/inspect.hpp"
#include "consensus/storage/log_reader.hpp"
#include "consensus/storage/member_log.hpp"
#include "consensus/storage/wal_format.hpp"
#include "tests/consensus/storage/wal_rig.hpp"

#include <algorithm>

namespace quorumd::storage::test::inspect_test {

using quorumd::testing::memory_files;

// For `quorumd inspect wal`: the operator sees the content of the log, and the reason for its end.
TEST_CASE("inspection lists a log and names damage without changing anything") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    write w{.group = group_id(1),
            .number = raft::write_number(1),
            .hard = hard_state{term(4), node_id(2)},
            .install = {},
            .entries = {},
            .commit = log_index(1)};
    w.entries.push_back(make_entry(group_id(1), 4, 1, "one"));
    w.entries.push_back(make_entry(group_id(1), 4, 2, "two"));
    (*log)->submit(std::move(w));
    log->pump();
    (*log)->submit({.group = group_id(1),
                    .number = raft::write_number(2),
                    .hard = {},
                    .install = {},
                    .entries = {},
                    .commit = log_index(2)});
    log->pump();
  }
  const std::uint64_t operations = disk.count().operations;
  std::vector<inspected> seen;
  const auto inspect = [&](const std::string& path) {
    seen.clear();
    return inspect_wal(disk, path, [&](const inspected& i) { seen.push_back(i); });
  };
  const auto has = [&](inspected_kind k, const std::string& part) {
    return std::any_of(seen.begin(), seen.end(),
                       [&](const inspected& i) { return i.kind == k && i.text.contains(part); });
  };
  REQUIRE(inspect(wal_directory).has_value());
  CHECK(has(inspected_kind::segment, "segment 1 "));
  CHECK(has(inspected_kind::record, "entries 1 to 2"));
  CHECK(has(inspected_kind::record, "term 4 vote 0000000000000002"));
  CHECK(has(inspected_kind::end, "ends before batch 4"));
  CHECK(has(inspected_kind::end, "prepared and never started"));
  CHECK_FALSE(has(inspected_kind::problem, ""));
  CHECK(disk.count().operations == operations);

  const std::string first = std::string(wal_directory) + '/' + segment_name(1);
  disk.flip(first, 2 * block_bytes + 100);
  REQUIRE(inspect(first).has_value());
  CHECK(has(inspected_kind::problem, "batch 2 was durable"));
  CHECK(inspect("/data/wal/none").error().code == error_code::not_found);
}

// A start refuses a log with a damaged segment header. So does the inspection of the file and of the directory.
TEST_CASE("inspection reports a damaged segment header like a start") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
    for (std::uint64_t n = 1; n <= 2; ++n) {
      write w{.group = group_id(1),
              .number = raft::write_number(n),
              .hard = hard_state{term(n), node_id(2)},
              .install = {},
              .entries = {},
              .commit = {}};
      (*log)->submit(std::move(w));
      log->pump();
    }
  }
  std::size_t problems = 0;
  const auto inspect = [&](const std::string& path) {
    problems = 0;
    return inspect_wal(disk, path, [&](const inspected& i) { problems += i.kind == inspected_kind::problem ? 1 : 0; });
  };
  REQUIRE(inspect(wal_directory).has_value());
  CHECK(problems == 0);
  const std::string first = std::string(wal_directory) + '/' + segment_name(1);
  disk.flip(first, 16);
  REQUIRE(inspect(first).has_value());
  CHECK(problems == 1);
  REQUIRE(inspect(wal_directory).has_value());
  CHECK(problems >= 1);
}

// The log is also found from the data directory. A missing log is an error.
TEST_CASE("inspection of a directory without a log") {
  memory_files disk;
  {
    auto log = start_wal(disk, 1);
  }
  std::size_t seen = 0;
  const auto inspect = [&](const std::string& path) {
    seen = 0;
    return inspect_wal(disk, path, [&](const inspected&) { ++seen; });
  };
  const std::string data = std::string(wal_directory).substr(0, std::string(wal_directory).rfind('/'));
  REQUIRE(inspect(data).has_value());
  CHECK(seen > 0);
  REQUIRE(inspect(data + "/wal/").has_value());
  CHECK(seen > 0);
  REQUIRE(disk.make_directory("/other").has_value());
  CHECK(inspect("/other").error().code == error_code::not_found);
}

namespace {

/// The log of a HotStuff member. Its batches hold blocks, votes or both, and it no longer needs the first votes.
struct hotstuff_log {
  hotstuff_log() {
    options.refetched = member_chain_group;
    options.segment_bytes = 8 * block_bytes;
  }

  void write_log(bool ends_with_vote, bool stops) {
    const auto log = start_wal(disk, 1, options, {member_chain_group, journal_group});
    REQUIRE(disk.open(join("/data", member_key_name), file_system::mode::create).has_value());
    for (std::uint64_t n = 1, votes = 0; n <= blocks; ++n) {
      write block = append(member_chain_group, n, 1, n, 1, 2000);
      block.hard = hard_state{term(1), node_id()};
      (*log)->submit(std::move(block));
      if (n == blocks ? ends_with_vote : n % 3 != 0) {
        votes += 1;
        write vote = append(journal_group, votes, 1, votes, 1, 800);
        vote.hard = hard_state{term(1), node_id()};
        if (votes == 3) {
          vote.entries.clear();
          vote.install = snapshot_mark{.index = log_index(votes), .term = term(1), .members = {}};
        }
        (*log)->submit(std::move(vote));
      }
      log->pump();
    }
    if (stops) log->spawn((*log)->stop());
    log->pump();
  }

  /// Half of the flips hit the last batch, because most rules concern it.
  void flip_somewhere(memory_files& on) {
    const std::uint64_t sequence = 1 + random.next() % 2;
    if (random.next() % 2 == 0) {
      on.flip(segment_path(sequence), random.next() % batches_of(disk, sequence).back());
      return;
    }
    on.flip(segment_path(2), batches_of(disk, 2).rbegin()[1] + random.next() % block_bytes);
  }

  /// Returns whether the member starts, and checks that the offline readers have foreseen the result.
  bool starts_as_foreseen(memory_files& on) {
    std::string problems;
    const inspection_sink sink = [&](const inspected& i) {
      if (i.kind == inspected_kind::problem) problems += i.text + '\n';
    };
    REQUIRE(inspect_wal(on, "/data", sink).has_value());
    result<log_reader> read = log_reader::open(on, wal_directory, {}, member_chain_group);
    const auto started = wal::open(on, wal_directory, options, random, {}, {}, {}, check_member_loss);
    if (!started) {
      CHECK(problems == started.error().message() + '\n');
      return false;
    }
    CHECK(problems == "");
    REQUIRE(read.has_value());
    for (const recovered_group& g : (*started)->recovered()) CHECK(read->last(g.group) == g.last);
    return true;
  }

  static constexpr std::uint64_t blocks = 10;
  wal_options options = small_options();
  memory_files disk;
  counting_entropy random{7};
};

} // namespace

TEST_CASE_FIXTURE(hotstuff_log, "the offline readers and the start of a HotStuff member agree on flipped bits") {
  SUBCASE("the sealed last batch has a block and a vote") {
    write_log(true, true);
  }
  SUBCASE("the sealed last batch has only a block") {
    write_log(false, true);
  }
  SUBCASE("the member has crashed") {
    write_log(true, false);
  }
  constexpr int trials = 400;
  int starts = 0;
  for (int trial = 0; trial < trials; ++trial) {
    INFO("trial " << trial);
    const auto copy = disk.copy();
    for (int flips = 0; flips <= trial % 2; ++flips) flip_somewhere(*copy);
    if (!starts_as_foreseen(*copy)) continue;
    starts += 1;
    CHECK(starts_as_foreseen(*copy)); // with the damage that the first start has kept
  }
  CHECK(starts > trials / 10);
  CHECK(starts < trials - trials / 10);
}

TEST_CASE_FIXTURE(hotstuff_log, "a damaged block is a problem only for Raft, however the log is named") {
  write_log(true, true);
  disk.flip(segment_path(1), batches_of(disk, 1).at(1) + 1000);
  const auto count = [&](const std::string& path, inspected_kind kind) {
    int n = 0;
    REQUIRE(inspect_wal(disk, path, [&](const inspected& i) { n += i.kind == kind ? 1 : 0; }).has_value());
    return n;
  };
  const std::vector<std::string> paths{"/data", wal_directory, segment_path(1)};
  for (const std::string& path : paths) {
    CHECK(count(path, inspected_kind::problem) == 0);
    CHECK(count(path, inspected_kind::damage) > 0);
  }
  REQUIRE(disk.remove(join("/data", member_key_name)).has_value());
  for (const std::string& path : paths) {
    CHECK(count(path, inspected_kind::problem) > 0);
    CHECK(count(path, inspected_kind::damage) == 0);
  }
}

} // namespace quorumd::storage::test::inspect_test
