#include "consensus/storage/erasure_schedule.hpp"
#include "tests/consensus/storage/wal_rig.hpp"

#include <algorithm>
#include <chrono>

namespace quorumd::storage::test::wal_erasure_test {

using quorumd::testing::memory_files;

namespace {

/// Group 1 has dropped its secrets. Group 2's live entries lie between them, also in recycled segments.
struct log_with_secrets {
  log_with_secrets() {
    log->spawn((*log)->run_space_watch());
    for (std::uint64_t n = 1; n <= entries; ++n) {
      write w = append(g1, n, 1, n, 0);
      w.entries.push_back(make_entry(g1, 1, n, secret));
      (*log)->submit(std::move(w));
      (*log)->submit(append(g2, n, 1, n, 1));
      log->pump();
      snapshots = {{g1, {log_index(n), term(1), {{node_id(1)}, {}, {}}}}};
      (*log)->truncate_prefix(g1, snapshots.front().mark, log_index(n + 1));
      log->pump();
    }
    REQUIRE((*log)->has_dropped(g1, log_index(entries)));
    REQUIRE((*log)->stats().segments_recycled != 0);
    REQUIRE(has_secret());
  }

  [[nodiscard]] bool has_secret() const {
    return std::ranges::any_of(disk.paths(), [this](const std::string& path) {
      const std::vector<std::byte> all = disk.contents(path);
      return !std::ranges::search(all, std::as_bytes(std::span(secret))).empty();
    });
  }
  void wait() const {
    for (int seconds = 0; seconds != 5; ++seconds) {
      log->clock.advance(std::chrono::milliseconds(1001));
      log->loop.timers().fire_due();
      log->pump();
    }
  }
  void check_live_entries(memory_files& on) const {
    const auto again = start_wal(on, 2, small_options(), {g1, g2}, snapshots);
    REQUIRE(again);
    CHECK(again->read(g2, 1, entries).value().size() == entries);
  }

  static constexpr std::uint64_t entries = 30;
  const std::string secret = "a value of a deleted keyspace";
  memory_files disk;
  std::vector<group_snapshot> snapshots;
  std::unique_ptr<running_wal> log = start_wal(disk, 1, small_options(), {g1, g2});
};

} // namespace

TEST_CASE_FIXTURE(log_with_secrets, "an erasure removes dropped entries, and no crash in it loses a live one") {
  std::vector<std::unique_ptr<memory_files>> crashed;
  const std::uint64_t pass = (*log)->erase_dropped();
  log->clock.advance(std::chrono::milliseconds(1001));
  log->loop.timers().fire_due();
  while (log->loop.run_one_ready() || log->log_worker.run_one() || log->prepare_worker.run_one())
    crashed.push_back(disk.crashed_copy(crashed.size()));
  wait();
  CHECK((*log)->has_erased(pass));
  log.reset();
  disk.crash(1, memory_files::loss::everything);
  CHECK_FALSE(has_secret());
  check_live_entries(disk);
  for (const auto& copy : crashed) check_live_entries(*copy);
}

TEST_CASE_FIXTURE(log_with_secrets, "an erasure continues after a full volume") {
  disk.set_hook([](const memory_files::operation& o) {
    const bool fills = o.call == memory_files::call::write && o.offset == 0 && o.bytes == small_options().segment_bytes;
    return fills ? memory_files::fault::no_space : memory_files::fault::none;
  });
  disk.set_capacity(disk.used_bytes());
  const std::uint64_t pass = (*log)->erase_dropped();
  wait();
  CHECK_FALSE((*log)->has_erased(pass));
  disk.set_hook({});
  disk.set_capacity(std::uint64_t{1} << 30);
  wait();
  CHECK((*log)->has_erased(pass));
  CHECK(log->done.failures.empty());
  CHECK_FALSE(has_secret());
  check_live_entries(*disk.copy());
}

TEST_CASE("a request during an erasure waits for the next one, which follows a pause") {
  const auto at = [](int s) { return coro::time_point() + std::chrono::seconds(s); };
  erasure_schedule s;
  CHECK_FALSE(s.begin_if_due(at(0)));
  const std::uint64_t first = s.request();
  CHECK(s.begin_if_due(at(0)));
  const std::uint64_t later = s.request();
  s.end(at(2));
  CHECK(s.has_ended(first));
  CHECK_FALSE(s.has_ended(later));
  CHECK_FALSE(s.begin_if_due(at(19)));
  CHECK(s.begin_if_due(at(20)));
}

} // namespace quorumd::storage::test::wal_erasure_test
