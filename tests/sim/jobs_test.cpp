#include "tests/sim/fiber.hpp"
#include "tests/sim/sim_disk.hpp"
#include "tests/sim/sim_worker.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

// Jobs on a simulated disk, while other work continues.
namespace quorumd::sim::jobs_test {
namespace {

using namespace std::chrono_literals;
using storage::file_system;

constexpr const char* path = "/data/f";

struct job final : coro::worker::job {
  explicit job(std::function<void()> f)
      : what(std::move(f)) {}
  void run() override {
    what();
    has_run = true;
  }
  void done() override { told = true; }

  std::function<void()> what;
  bool has_run = false;
  bool told = false;
};

/// The disk, loop and two workers of a node. Its jobs may pause.
struct job_rig {
  explicit job_rig(std::uint64_t pause_part, std::uint64_t seed = 1)
      : clock(seed, false, coro::duration::zero())
      , loop(clock.make_loop("n1", 1))
      , disk(clock, 1, prng(2))
      , options{.least = 1ms, .most = 1ms, .pause_part = pause_part}
      , first(clock, 1, options, clock.random().fork(3))
      , second(clock, 1, options, clock.random().fork(4)) {
    REQUIRE(disk.files().make_directory("/data").has_value());
    f = disk.files().open(path, file_system::mode::create).value();
    REQUIRE(disk.files().sync_directory("/data").has_value());
  }
  ~job_rig() { clock.release(*loop); }

  void until(const std::function<bool()>& condition) {
    while (!condition() && clock.step(clock.now() + 1s)) {
    }
    REQUIRE(condition());
  }
  [[nodiscard]] std::size_t visible() { return disk.memory().contents(path).size(); }
  [[nodiscard]] std::uint64_t syncs() { return disk.memory().count().syncs; }

  scheduler clock;
  std::unique_ptr<coro::loop> loop;
  sim_disk disk;
  worker_options options;
  sim_worker first;
  sim_worker second;
  std::unique_ptr<storage::file> f;
};

const std::vector<std::byte> sector(512, std::byte{7});

/// Writes and syncs that many sectors one by one until an error. Returns the number of successful ones.
std::uint64_t write_sectors(storage::file& f, std::uint64_t count) {
  for (std::uint64_t n = 0; n < count; ++n)
    if (!f.write(n * sector.size(), sector) || !f.sync()) return n;
  return count;
}

} // namespace

// A fiber pauses deep in nested calls and continues there. Exceptions stay inside it.
TEST_CASE("two fibers pause in turn, and each continues where it was") {
  std::vector<std::string> said;
  const auto count = [&said](const std::string& name) {
    return [&said, name] {
      for (int i = 0; i < 2; ++i) {
        try {
          fiber::pause();
          throw std::runtime_error(name);
        } catch (const std::runtime_error& e) {
          said.emplace_back(e.what());
        }
      }
    };
  };
  fiber a;
  fiber b;
  a.start(count("a"));
  b.start(count("b"));
  while (a.paused() || b.paused()) {
    a.go_on();
    b.go_on();
  }
  CHECK(said == std::vector<std::string>{"a", "b", "a", "b"});
  a.start([&said] { said.emplace_back("again"); });
  CHECK_FALSE(a.paused());
  CHECK(said.back() == "again");
  fiber::pause(); // outside of any fiber
}

// Between the write and the sync of the log's worker, a job of another worker begins, finds the written data, and ends.
TEST_CASE("another job can run between the write and the sync of a job that pauses") {
  job_rig m(1);
  job writes([&m] { write_sectors(*m.f, 1); });
  job looks([&m] { CHECK(m.f->size().value() == sector.size()); });
  m.first.submit(writes, *m.loop);
  m.until([&] { return m.visible() != 0; });
  const coro::time_point written = m.clock.now();
  CHECK(m.syncs() == 0);
  m.second.set_options({.least = 1us, .most = 1us, .pause_part = 1});
  m.second.submit(looks, *m.loop);
  m.until([&] { return m.syncs() != 0; });
  CHECK(looks.told);
  CHECK(m.clock.now() > written);
  m.until([&] { return writes.told; });
  CHECK(m.clock.elapsed() == 1ms);
}

TEST_CASE("a job that does not pause runs at one moment") {
  job_rig m(0);
  job writes([&m] { write_sectors(*m.f, 5); });
  m.first.submit(writes, *m.loop);
  m.until([&] { return m.visible() != 0; });
  CHECK(m.syncs() == 5);
  CHECK_FALSE(writes.told);
}

// The power fails between two calls of a job. The job ends with a dead disk, and its earlier effects stay.
TEST_CASE("a crash during a job keeps the effects of its earlier calls") {
  job_rig m(4);
  std::uint64_t written = 0;
  job writes([&] { written = write_sectors(*m.f, 9); });
  job waits([&m] { CHECK(m.f->write(0, sector).has_error()); });
  m.first.submit(writes, *m.loop);
  m.first.submit(waits, *m.loop);
  m.until([&] { return m.syncs() == 3; });
  CHECK_FALSE(writes.has_run);
  m.disk.freeze();
  CHECK(m.first.abandon());
  CHECK_FALSE(m.second.abandon());
  CHECK(written == 3);
  CHECK(waits.has_run);
  m.until([&] { return writes.told && waits.told; });
  m.disk.recover();
  CHECK(m.visible() == 3 * sector.size());
  CHECK(m.f->write(0, sector).has_error()); // it was open during the crash
}

TEST_CASE("a job pauses at the same moments in every run of a seed") {
  const auto hash_of = [](std::uint64_t seed) {
    job_rig m(2, seed);
    job writes([&m] { write_sectors(*m.f, 4); });
    job others([&m] { write_sectors(*m.f, 6); });
    m.first.submit(writes, *m.loop);
    m.second.submit(others, *m.loop);
    m.until([&] { return writes.told && others.told; });
    return m.clock.trace().hash();
  };
  CHECK(hash_of(5) == hash_of(5));
  CHECK(hash_of(5) != hash_of(6));
}

} // namespace quorumd::sim::jobs_test
