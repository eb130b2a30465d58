// The floor for a replicated write: three processes on loopback that only copy, sync and acknowledge. They have no
// consensus, no parsing and no state machine.
//
// The leader appends the client's bytes to its log and sends them to two followers in parallel. A follower appends,
// syncs and acknowledges. A write is complete when two of the three have synced it. Each stage takes all bytes that
// have queued up, so batches form without a timer.
#include "tests/bench/peers/floor_parts.hpp"
#include "tests/bench/peers/workload.hpp"

#include <algorithm>
#include <array>
#include <condition_variable>
#include <ctime>
#include <mutex>
#include <thread>
#include <vector>

namespace quorumd::peers {
namespace {

constexpr std::size_t ring_bytes = std::size_t{16} << 20;
constexpr std::size_t follower_read_bytes = std::size_t{1} << 20;
constexpr std::size_t leader_read_bytes = std::size_t{256} << 10;

/// Acknowledgements are running totals: bytes from a follower, and writes from the leader.
void send_total(int socket, std::uint64_t total) {
  send_all(socket, {reinterpret_cast<const char*>(&total), sizeof total});
}

std::uint64_t receive_total(int socket) {
  std::uint64_t total = 0;
  if (::recv(socket, &total, sizeof total, MSG_WAITALL) != sizeof total) fail("a server closed its connection");
  return total;
}

/// The leader's recent bytes, and how far each member has synced them. Positions count bytes since the start.
class shared_ring {
 public:
  /// Waits until the slowest member leaves room, and returns the place for the next bytes.
  std::span<char> free_space() {
    std::unique_lock lock(mutex_);
    const auto room = [&] { return ring_bytes - (end_ - std::ranges::min(synced_)); };
    changed_.wait(lock, [&] { return room() > 0; });
    const std::size_t at = end_ % ring_bytes;
    return {&bytes_[at], std::min({room(), ring_bytes - at, leader_read_bytes})};
  }

  void publish(std::size_t bytes) {
    {
      const std::lock_guard lock(mutex_);
      end_ += bytes;
    }
    changed_.notify_all();
  }

  /// Waits for bytes after `position`. They stay valid until every member has synced them.
  std::string_view bytes_after(std::uint64_t position) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return end_ > position; });
    const std::size_t at = position % ring_bytes;
    return {&bytes_[at], std::min(end_ - position, ring_bytes - at)};
  }

  void mark_synced(std::size_t member, std::uint64_t position) {
    {
      const std::lock_guard lock(mutex_);
      synced_[member] = position;
    }
    changed_.notify_all();
  }

  /// Waits until a majority has synced up to `position`, and returns how far it has synced.
  std::uint64_t wait_for_commit(std::uint64_t position) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return committed() >= position; });
    return committed();
  }

 private:
  [[nodiscard]] std::uint64_t committed() const {
    auto sorted = synced_;
    std::ranges::sort(sorted);
    return sorted[1];
  }

  std::vector<char> bytes_ = std::vector<char>(ring_bytes);
  std::mutex mutex_; // the floor uses plain threads, so that it depends on nothing of quorumd's runtime
  std::condition_variable changed_;
  std::uint64_t end_ = 0;
  std::array<std::uint64_t, 3> synced_{}; ///< the leader is member 0
};

[[noreturn]] void follow(log_file log, int leader) {
  std::vector<char> buffer(follower_read_bytes);
  send_total(leader, 0); // ready
  for (std::uint64_t total = 0;;) {
    const std::string_view bytes = receive_some(leader, buffer);
    log.append_and_sync(bytes);
    total += bytes.size();
    send_total(leader, total);
  }
}

/// Runs seven threads: one for the disk, two for each follower, and two for the client.
[[noreturn]] void lead(log_file log, int client, std::array<int, 2> followers, std::size_t value_bytes) {
  shared_ring ring;
  std::vector<std::thread> threads;
  threads.emplace_back([&] {
    for (std::uint64_t position = 0;;) {
      const std::string_view bytes = ring.bytes_after(position);
      log.append_and_sync(bytes);
      position += bytes.size();
      ring.mark_synced(0, position);
    }
  });
  for (std::size_t i = 0; i < followers.size(); ++i) {
    receive_total(followers[i]); // ready
    threads.emplace_back([&, i] {
      for (std::uint64_t position = 0;;) {
        const std::string_view bytes = ring.bytes_after(position);
        send_all(followers[i], bytes);
        position += bytes.size();
      }
    });
    threads.emplace_back([&, i] {
      for (;;) ring.mark_synced(i + 1, receive_total(followers[i]));
    });
  }
  threads.emplace_back([&] {
    for (std::uint64_t writes = 0;;) {
      send_total(client, writes); // the first total means ready
      writes = ring.wait_for_commit((writes + 1) * value_bytes) / value_bytes;
    }
  });
  for (;;) ring.publish(receive_some(client, ring.free_space()).size());
}

/// The three server processes.
class servers {
 public:
  servers(const std::string& folder, std::size_t value_bytes) {
    const std::array<tcp_pair, 2> followers;
    for (const tcp_pair& link : followers) processes_.spawn([&] { follow(log_file(folder), link.server); });
    processes_.spawn(
        [&] { lead(log_file(folder), client_.server, {followers[0].caller, followers[1].caller}, value_bytes); });
    receive_total(leader()); // ready
  }

  [[nodiscard]] int leader() const { return client_.caller; }

  [[nodiscard]] double cpu_us() const {
    double us = 0;
    for (const pid_t pid : processes_.pids()) {
      clockid_t clock{};
      timespec used{};
      if (::clock_getcpuclockid(pid, &clock) != 0 || ::clock_gettime(clock, &used) != 0)
        fail("cannot read the CPU time of a server");
      us += static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
    }
    return us;
  }

 private:
  tcp_pair client_;
  child_processes processes_;
};

void measure(const servers& cluster, const workload& w) {
  const std::string values(w.clients * w.value_bytes, 'v');
  std::vector<steady_clock::time_point> due(w.clients); // writes complete in order, so this is a ring
  const double cpu_us_before = cluster.cpu_us();
  schedule writes(w);
  for (;;) {
    auto now = steady_clock::now();
    std::size_t batch = 0;
    for (; writes.in_flight() < w.clients; ++batch) {
      const auto started = writes.start(now);
      if (!started) break;
      due[(writes.started() - 1) % w.clients] = *started;
    }
    send_all(cluster.leader(), {values.data(), batch * w.value_bytes});

    if (writes.in_flight() < w.clients) {
      const auto pause = writes.pause(w.rate == 0 ? now : steady_clock::now());
      if (!pause && writes.in_flight() == 0) break;
      pollfd leader{.fd = cluster.leader(), .events = POLLIN, .revents = 0};
      if (pause && !wait_for({&leader, 1}, *pause)) continue;
    }
    const std::uint64_t total = receive_total(cluster.leader());
    if (total > writes.started()) fail("the leader acknowledged more writes than the client sent");
    now = steady_clock::now();
    while (writes.completed() < total) writes.complete(due[writes.completed() % w.clients], now);
  }
  const double cpu_us = (cluster.cpu_us() - cpu_us_before) / static_cast<double>(writes.completed());
  writes.print_report(",\"cpu_us_per_op\":" + std::to_string(cpu_us));
}

} // namespace
} // namespace quorumd::peers

int main(int argc, char** argv) {
  using namespace quorumd::peers;
  if (argc < 2 || argv[1][0] == '-') {
    std::fprintf(stderr,
                 "usage: bench_floor FOLDER [OPTIONS]\n"
                 "Measures three processes that only copy, sync and acknowledge. Their logs take 192 MiB in FOLDER.\n"
                 "Prints one line of JSON; cpu_us_per_op is the CPU time of all three for a write.\n%s",
                 workload_usage);
    return 64;
  }
  const workload w = parse_workload({argv + 2, argv + argc});
  if (w.clients * w.value_bytes > log_file::file_bytes)
    fail("the writes in flight exceed 64 MiB; use fewer or smaller ones", 64);
  const servers cluster(argv[1], w.value_bytes);
  measure(cluster, w);
}
