#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <random>

namespace chaos_test {

using namespace quorumd::testing;

namespace {

/// Random faults from a seed, one at a time. Each is repaired before the next.
class chaos {
 public:
  chaos(cluster& c, std::uint64_t seed)
      : cluster_(c)
      , random_(seed) {}

  void strike() {
    const std::size_t i = number(cluster_.size());
    const std::size_t other = (i + 1 + number(cluster_.size() - 1)) % cluster_.size();
    switch (number(8)) {
    case 0:
      restart_after_cut(i);
      break;
    case 1:
      cluster_.kill_all(random_());
      cluster_.start_all();
      break;
    case 2:
      cluster_.wait_healthy(i); // a process that has just started has no signal handler yet
      REQUIRE(cluster_.stop(i) == 0);
      cluster_.start(i);
      break;
    case 3:
      frozen(i);
      break;
    case 4:
      partitioned(i, proxy::link::cut);
      break;
    case 5:
      partitioned(i, proxy::link::blocked);
      break;
    case 6: // the third hears both
      cluster_.links().set(i, other, proxy::link::blocked);
      cluster_.wait_leader(seconds(30));
      cluster_.links().heal();
      break;
    default: // two at once: a majority is gone for a moment
      cluster_.kill(i, random_());
      restart_after_cut(other);
      cluster_.start(i);
    }
    cluster_.wait_leader(seconds(30));
  }

 private:
  std::size_t number(std::size_t below) { return static_cast<std::size_t>(random_() % below); }

  void restart_after_cut(std::size_t i) {
    cluster_.kill(i, random_());
    if (number(2) == 0) survivors_lead(i);
    cluster_.start(i);
  }

  void frozen(std::size_t i) {
    cluster_.pause(i);
    survivors_lead(i);
    cluster_.resume(i);
  }

  void partitioned(std::size_t i, proxy::link how) {
    cluster_.links().isolate(i, how);
    survivors_lead(i);
    cluster_.links().heal();
  }

  /// Waits for a leader among the others, unless another member is down too.
  void survivors_lead(std::size_t without) {
    for (std::size_t i = 0; i < cluster_.size(); ++i)
      if (i != without && !cluster_.running(i)) return;
    cluster_.wait_leader(seconds(30), without);
  }

  cluster& cluster_;
  std::mt19937_64 random_;
};

} // namespace

// Twelve random faults of processes, disks and links during an import. In the end, every node has everything that was
// acknowledged. CLUSTER_SEED repeats a run, but not its exact timing.
TEST_CASE("an import survives a series of different faults") {
  const char* wanted = std::getenv("CLUSTER_SEED");
  const std::uint64_t seed = wanted == nullptr ? 1 : std::strtoull(wanted, nullptr, 10);
  cluster_options o;
  o.proxied = true;
  o.lose_unsynced = true;
  o.set = {"storage.segment_bytes=1MiB",   "storage.snapshot_every_bytes=1MiB", "storage.snapshot_every_entries=2000",
           "storage.trailing_entries=200", "storage.reserve_bytes=1MiB",        "limits.request_bytes_max=256KiB",
           "limits.handshake_timeout=2s"};
  cluster c("chaos", o);
  c.start_all();
  c.wait_leader();
  constexpr std::size_t rounds = 12;
  constexpr std::size_t words_a_round = 1500;
  const auto words = make_words(rounds * words_a_round);
  import_run run(c);
  chaos faults(c, seed);
  for (std::size_t i = 0; i < rounds; ++i) {
    run.feed(words, i * words_a_round, (i + 1) * words_a_round);
    faults.strike();
  }
  run.finish(words.size());
  c.check_all_hold(words);
}

} // namespace chaos_test
