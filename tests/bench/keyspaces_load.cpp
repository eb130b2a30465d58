#include "coro/asio_network.hpp"
#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"
#include "daemon/client/client.hpp"
#include "metrics/histogram.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// The clients of ./dev bench keyspaces. Keyspaces are named k0, k1 and so on.
namespace quorumd::bench {
namespace {

using namespace std::chrono_literals;

constexpr const char* usage = R"(bench_keyspaces_load create SOCKET COUNT
bench_keyspaces_load lease SOCKET COUNT           grants a lease of an hour in each keyspace
bench_keyspaces_load write HOST:PORT WRITERS KEYSPACES SECONDS
)";

class load {
 public:
  explicit load(client::client_endpoint at)
      : at_(std::move(at)) {
    loop_.start();
  }
  ~load() { loop_.stop(); }

  /// Runs `each` for 0 to count - 1, at the same time.
  template <class F>
  void run(std::uint64_t count, F each) {
    boost::asio::co_spawn(loop_.get_executor(), run_all(count, each), boost::asio::use_future).get();
  }

  coro::task<void> create(std::uint64_t first, std::uint64_t step, std::uint64_t end) {
    client::client c(loop_, network_, entropy_, {.endpoints = {at_}});
    for (std::uint64_t i = first; i < end; i += step) {
      const client::keyspace_request r{
          .action = client::keyspace_action::create, .name = name_of(i), .settings = {.open = true}};
      co_await call(&c, r);
    }
    co_await c.stop();
  }
  coro::task<void> lease(std::uint64_t first, std::uint64_t step, std::uint64_t end) {
    for (std::uint64_t i = first; i < end; i += step) {
      client::client c(loop_, network_, entropy_, {.endpoints = {at_}, .keyspace = name_of(i)});
      co_await call(&c, kv::command(kv::grant_lease{.id = {}, .ttl_s = 3600}));
      co_await c.stop();
    }
  }
  /// Measures after a first second.
  coro::task<void> write(std::uint64_t writer, std::uint64_t keyspace, coro::duration length) {
    client::client c(loop_, network_, entropy_, {.endpoints = {at_}, .keyspace = name_of(keyspace)});
    const std::string key = "writer/" + std::to_string(writer);
    while (loop_.now() < begun_ + 1s + length) {
      const coro::time_point before = loop_.now();
      co_await call(&c, kv::command(kv::put{.key = key, .value = value_, .lease = {}}));
      if (before >= begun_ + 1s) latency_.record(loop_.now() - before);
    }
    co_await c.stop();
  }
  [[nodiscard]] const metrics::histogram& latency() const { return latency_; }

 private:
  static std::string name_of(std::uint64_t i) { return "k" + std::to_string(i); }

  template <class F>
  coro::task<void> run_all(std::uint64_t count, F each) {
    coro::task_group all(loop_);
    for (std::uint64_t i = 0; i != count; ++i) all.spawn(each(i));
    co_await all.join();
  }
  coro::task<void> call(client::client* c, client::client_body body) {
    auto asked = c->call(std::move(body), loop_.now() + 30s);
    const client::call_result r = co_await std::move(asked);
    if (r) co_return;
    std::fprintf(stderr, "%s\n", r.error().message().c_str());
    std::_Exit(1);
  }

  const client::client_endpoint at_;
  coro::steady_clock clock_;
  coro::loop loop_{"load", clock_};
  coro::asio_network network_;
  coro::system_entropy entropy_;
  const coro::time_point begun_ = clock_.now();
  const std::string value_ = std::string(256, 'v');
  metrics::histogram latency_;
};

int run(const std::vector<std::string>& words) {
  constexpr std::uint64_t at_a_time = 16;
  if (words.size() == 3 && (words[0] == "create" || words[0] == "lease")) {
    load l({.tcp = {}, .socket_path = words[1]});
    const std::uint64_t count = std::stoull(words[2]);
    l.run(at_a_time, [&](std::uint64_t i) {
      return words[0] == "create" ? l.create(i, at_a_time, count) : l.lease(i, at_a_time, count);
    });
    return 0;
  }
  const auto at = words.size() == 5 && words[0] == "write" ? coro::parse_endpoint(words[1]) : std::nullopt;
  if (!at) {
    std::fputs(usage, stderr);
    return 64;
  }
  load l({.tcp = *at, .socket_path = {}});
  const std::uint64_t keyspaces = std::stoull(words[3]);
  const std::chrono::seconds length(std::stoll(words[4]));
  l.run(std::stoull(words[2]), [&](std::uint64_t i) { return l.write(i, i % keyspaces, length); });
  std::printf("%f %f\n", static_cast<double>(l.latency().count()) / static_cast<double>(length.count()),
              static_cast<double>(l.latency().quantile(0.99)) / 1e6);
  return 0;
}

} // namespace
} // namespace quorumd::bench

int main(int count, char** words) {
  return quorumd::bench::run({words + 1, words + count});
}
