// How long writes pause when the leader of three nodes is lost. One put at a time goes to the survivors. The pause is
// the time between the last acknowledgement before the loss and the first one after it.
#include "tests/cluster/cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace quorumd::testing;
using clock_type = std::chrono::steady_clock;

constexpr std::size_t rounds_default = 20;

/// Sends one put at a time to the nodes in turn, over connections that stay open.
class writer {
 public:
  explicit writer(cluster& c)
      : cluster_(c)
      , connections_(c.size()) {}

  /// Whether the node acknowledged a put.
  bool put(std::size_t i) {
    if (!connections_[i] || !connections_[i]->connected())
      connections_[i] = std::make_unique<raw_connection>(cluster_.client_place(i));
    quorumd::wire::byte_buffer out;
    const std::string key = "failover/" + std::to_string(++number_);
    quorumd::client::encode_request(out, number_, milliseconds(100),
                                    quorumd::kv::command(quorumd::kv::put{.key = key, .value = value_}));
    if (connections_[i]->connected() && connections_[i]->send(out)) {
      // Ignores a late answer to an earlier put.
      while (const auto reply = connections_[i]->receive(milliseconds(150)))
        if (reply->id == number_) return !std::holds_alternative<quorumd::client::client_error>(reply->body);
    }
    connections_[i].reset();
    return false;
  }

 private:
  cluster& cluster_;
  std::vector<std::unique_ptr<raw_connection>> connections_;
  std::uint64_t number_ = 0;
  std::string value_ = std::string(256, 'v');
};

double milliseconds_of(clock_type::duration d) {
  return std::chrono::duration<double, std::milli>(d).count();
}

/// Sends the signal to the leader during writes. Returns the pause in milliseconds.
double gap_after(int signal, cluster& c, writer& w, std::size_t leader) {
  const std::size_t survivors[] = {(leader + 1) % c.size(), (leader + 2) % c.size()};
  const auto warm = clock_type::now() + milliseconds(200);
  std::optional<clock_type::time_point> last;
  for (std::size_t n = 0; clock_type::now() < warm || !last; ++n)
    if (w.put(survivors[n % 2])) last = clock_type::now();
  c.node(leader).signal(signal);
  // If a survivor does not answer, asks the next one at once, like a client with both endpoints.
  for (std::size_t n = 0; !w.put(survivors[n % 2]); ++n) pause_briefly();
  return milliseconds_of(clock_type::now() - *last);
}

std::size_t rounds_wanted() {
  const char* wanted = std::getenv("FAILOVER_ROUNDS");
  return wanted == nullptr ? rounds_default : static_cast<std::size_t>(std::max(1, std::atoi(wanted)));
}

void report(const char* what, std::vector<double> gaps) {
  std::sort(gaps.begin(), gaps.end());
  std::printf("write gap, %s, %zu rounds: median %.0f ms, worst %.0f ms\n", what, gaps.size(),
              gaps[(gaps.size() - 1) / 2], gaps.back());
  CHECK(gaps.back() < 20000);
}

/// The processor time of all threads of the cluster's nodes, in milliseconds.
double processor_ms(cluster& c) {
  double sum = 0;
  for (std::size_t i = 0; i < c.size(); ++i)
    for (const auto& thread : std::filesystem::directory_iterator("/proc/" + std::to_string(c.node(i).pid()) + "/task"))
      sum += std::strtod(read_file(thread.path() / "schedstat").c_str(), nullptr) / 1e6;
  return sum;
}

using clusters = std::vector<std::unique_ptr<cluster>>;

/// Small files, because many clusters share the disk.
clusters start_clusters(const std::string& timing, std::size_t count) {
  clusters all;
  while (all.size() < count) {
    all.push_back(std::make_unique<cluster>(
        timing + std::to_string(all.size()),
        cluster_options{.set = {"raft.timing=" + timing, "storage.segment_bytes=4MiB", "storage.reserve_bytes=8MiB"}}));
    all.back()->start_all();
    all.back()->wait_all_healthy();
  }
  return all;
}

/// The mean for one node.
double processor_ms(const clusters& all) {
  double sum = 0;
  for (const auto& c : all) sum += processor_ms(*c) / static_cast<double>(c->size());
  return sum / static_cast<double>(all.size());
}

void measure(const char* what, int signal) {
  const std::size_t rounds = rounds_wanted();
  cluster c("failover");
  c.start_all();
  writer w(c);
  std::vector<double> gaps;
  for (std::size_t i = 0; i < rounds; ++i) {
    c.wait_all_healthy();
    const std::size_t leader = c.wait_leader();
    gaps.push_back(gap_after(signal, c, w, leader));
    std::printf("%s %zu, %s: writes paused for %.0f ms\n", what, i + 1, c.node_name(leader).c_str(), gaps.back());
    std::fflush(stdout);
    c.kill(leader);
    c.start(leader);
  }
  report(what, gaps);
}

} // namespace

// Kills the leader twenty times with default settings. Its streams are reset, so the others notice at once.
TEST_CASE("the write gap when the leader is killed") {
  measure("leader killed", SIGKILL);
}

// The same if the leader becomes silent but its streams stay open, as after a power cut. Each leader is new, so
// the configured election timeout determines the pause.
TEST_CASE("the write gap when the leader falls silent") {
  measure("leader silent", SIGSTOP);
}

// The patience falls by a tenth a minute, so it needs eleven minutes from 300 to 100 ms. Each round has a cluster of
// its own, and all of them wait together, beside some with fixed timing.
TEST_CASE("the write gap when a leader falls silent whose line was measured") {
  const clusters measured = start_clusters("measured", rounds_wanted());
  const clusters fixed = start_clusters("fixed", std::min<std::size_t>(rounds_wanted(), 5));
  // The leaders must become idle before the processor time is measured.
  std::this_thread::sleep_for(std::chrono::minutes(1));
  const double measured_before = processor_ms(measured);
  const double fixed_before = processor_ms(fixed);
  // The patience falls after ten calm minutes, and a real daemon has no quicker clock.
  std::this_thread::sleep_for(seconds(620));
  std::printf("processor time of an idle node: %.2f ms a second with measured timing, %.2f with fixed timing\n",
              (processor_ms(measured) - measured_before) / 620, (processor_ms(fixed) - fixed_before) / 620);
  for (const clusters* all : {&fixed, &measured}) {
    std::vector<double> gaps;
    for (const auto& c : *all) {
      writer w(*c);
      gaps.push_back(gap_after(SIGSTOP, *c, w, c->wait_leader()));
      c->kill_all();
    }
    report(all == &fixed ? "leader silent after eleven minutes, fixed" : "leader silent after eleven minutes, measured",
           gaps);
  }
}
