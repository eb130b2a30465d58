// Watchers of one key through etcd's gRPC API, for etcd and quorumd alike. Measures how many events reach them a
// second, and the time from the start of a put to its event.
//   bench_watch_fan HOST PORT CONNECTIONS STREAMS WATCHERS SECONDS [PUTS_A_SECOND]
// CONNECTIONS with STREAMS each, and WATCHERS on each stream. Puts run at the given rate, or as fast as possible with
// sixteen in flight.
#include "rpc.pb.h"
#include "tests/bench/peers/grpc_connection.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <string>
#include <thread>
#include <vector>

namespace {

namespace pb = etcdserverpb;
using namespace quorumd::peers;
using namespace std::chrono_literals;
using clock_type = std::chrono::steady_clock;

constexpr std::size_t puts_at_a_time = 16;

std::int64_t now_ns() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(clock_type::now().time_since_epoch()).count();
}

/// One connection with watchers, and the counts of their messages.
struct watching {
  explicit watching(const sockaddr_in& server)
      : line(server) {}

  /// Parses every message, as a client would.
  void take(std::string_view message) {
    ++messages;
    parse_into(response, message);
    events += static_cast<std::uint64_t>(response.events_size());
    if (response.events_size() == 0 || messages % 16 != 0) return;
    const std::string& v = response.events(response.events_size() - 1).kv().value();
    std::int64_t begun = 0;
    if (v.size() < sizeof begun) return;
    std::memcpy(&begun, v.data(), sizeof begun);
    late_ns.push_back(now_ns() - begun);
  }

  grpc_connection line;
  pb::WatchResponse response;
  std::uint64_t messages = 0;
  std::uint64_t events = 0;
  std::vector<std::int64_t> late_ns; ///< delay of one message in sixteen
};

double at(std::vector<std::int64_t>& all, double part) {
  if (all.empty()) return 0;
  std::sort(all.begin(), all.end());
  return static_cast<double>(all[static_cast<std::size_t>(part * static_cast<double>(all.size() - 1))]) / 1e6;
}

} // namespace

int main(int argc, char** argv) {
  if (argc < 7) {
    std::fprintf(stderr, "usage: %s HOST PORT CONNECTIONS STREAMS WATCHERS SECONDS [PUTS_A_SECOND]\n", argv[0]);
    return 64;
  }
  const sockaddr_in to = parse_address(std::string(argv[1]) + ":" + argv[2]);
  const int streams = std::atoi(argv[4]);
  const int watchers = std::atoi(argv[5]);
  const double rate = argc > 7 ? std::atof(argv[7]) : 0;

  std::deque<watching> all;
  for (int i = 0; i < std::atoi(argv[3]); ++i) {
    watching& c = all.emplace_back(to);
    pb::WatchRequest r;
    r.mutable_create_request()->set_key("watched");
    std::string body;
    for (int w = 0; w < watchers; ++w) body += framed(r);
    for (int s = 0; s < streams; ++s)
      c.line.open_stream("/etcdserverpb.Watch/Watch", body, [&c](std::string_view m) { c.take(m); });
    const auto wanted = static_cast<std::uint64_t>(streams) * static_cast<std::uint64_t>(watchers);
    while (c.messages < wanted) c.line.turn(100ms);
    c.messages = 0;
  }

  const auto begun = clock_type::now();
  const auto until = begun + std::chrono::seconds(std::atoi(argv[6]));
  std::atomic<std::uint64_t> puts{0};
  std::vector<std::int64_t> put_ns;
  std::thread writer([&] {
    grpc_connection c(to);
    pb::PutRequest put;
    put.set_key("watched");
    std::size_t under_way = 0;
    for (auto next = begun; clock_type::now() < until;) {
      const bool due = rate > 0 ? clock_type::now() >= next : under_way < puts_at_a_time;
      if (due) {
        const std::int64_t t = now_ns();
        put.set_value(std::string(reinterpret_cast<const char*>(&t), sizeof t) + std::string(56, 'v'));
        ++under_way;
        c.call("/etcdserverpb.KV/Put", put, [&, t](std::string_view) {
          put_ns.push_back(now_ns() - t);
          --under_way;
          ++puts;
        });
        if (rate > 0) next += std::chrono::nanoseconds(static_cast<std::int64_t>(1e9 / rate));
        if (rate == 0) continue;
      }
      c.turn(rate > 0 ? 1ms : 100ms);
    }
  });
  std::vector<std::thread> readers;
  for (watching& c : all)
    readers.emplace_back([&] {
      while (clock_type::now() < until) c.line.turn(100ms);
    });
  for (std::thread& t : readers) t.join();
  writer.join();
  const double seconds = std::chrono::duration<double>(clock_type::now() - begun).count();
  std::uint64_t events = 0;
  std::vector<std::int64_t> late;
  for (watching& c : all) {
    events += c.events;
    late.insert(late.end(), c.late_ns.begin(), c.late_ns.end());
  }
  std::printf(
      "%.0f events/s, %.0f puts/s; events late p50 %.2f ms, p99 %.2f ms, max %.2f ms; puts p50 %.2f ms, p99 %.2f "
      "ms, max %.2f ms\n",
      static_cast<double>(events) / seconds, static_cast<double>(puts) / seconds, at(late, 0.5), at(late, 0.99),
      at(late, 1), at(put_ns, 0.5), at(put_ns, 0.99), at(put_ns, 1));
}
