#include "daemon/cli/measuring/bench.hpp"

#include "coro/task_group.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/kv/value_delta.hpp"

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <format>
#include <map>
#include <memory>
#include <stdexcept>
#include <utility>

namespace quorumd::cli {
namespace {

using clients_list = std::vector<std::unique_ptr<client::client>>;

/// splitmix64: the same seed gives the same sequence everywhere.
class random_numbers {
 public:
  explicit random_numbers(std::uint64_t seed)
      : state_(seed) {}
  std::uint64_t next() {
    std::uint64_t z = state_ += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
  }

 private:
  std::uint64_t state_;
};

/// The state that all connections of a run share.
struct bench_run {
  bench_options options;
  command_context* with = nullptr;
  bool loading = false;     ///< put every key once, in order
  std::uint64_t count = 0;  ///< all operations, including the warm-up
  std::uint64_t warmup = 0; ///< the first operations, which are not counted
  std::uint64_t shared = 0; ///< closed loop: the number of the next operation
  coro::time_point begun{};
  std::uint64_t counted_from_ns = 0;
  std::uint64_t ended_ns = 0;
  std::map<wire::request_errc, std::uint64_t> errors{};
  bench_result result{};
  progress_bar* bar = nullptr;
  std::uint64_t completed = 0;
};

/// One connection and its clients. Each client is a slot that is free or has an operation in flight.
class bench_driver {
 public:
  bench_driver(bench_run& run, client::client& c, std::uint64_t index)
      : run_(run)
      , client_(c)
      , schedule_(run.options, run.count, index, run.shared)
      , random_(run.options.seed * 1'000'003 + index)
      , value_(run.options.value_size, '\0') {
    const std::uint64_t n =
        run.options.clients / run.options.connections + (index < run.options.clients % run.options.connections ? 1 : 0);
    operations_.resize(n);
    for (std::uint64_t i = n; i > 0; --i) free_.push_back(i - 1);
    for (char& byte : value_) byte = static_cast<char>('!' + random_.next() % 90);
  }

  coro::task<void> run() {
    std::vector<client::client::completion> batch;
    while (!finished()) {
      if (run_.options.rate == 0 || schedule_.exhausted()) co_await start_or_connect();
      if (finished()) break;
      batch.clear();
      co_await client_.take_completions(batch);
      bool refused = false;
      for (const auto& c : batch) refused |= take(c);
      if (refused) {
        // Without a leader, the cluster refuses at once. The pause avoids asking it constantly.
        const coro::duration pause = std::chrono::milliseconds(10);
        co_await run_.with->loop.timers().sleep_for(pause);
      }
      if (run_.options.rate != 0) start_due();
    }
  }

  /// For an open loop: starts operations when they are due.
  coro::task<void> run_pace() {
    constexpr std::chrono::microseconds least{50};
    while (!schedule_.exhausted()) {
      if (!client_.connected()) co_await connect();
      start_due();
      const coro::time_point due = run_.begun + std::chrono::nanoseconds(schedule_.next_ns());
      const coro::time_point until = std::max(due, run_.with->loop.now() + least);
      co_await run_.with->loop.timers().sleep_until(until);
    }
  }

 private:
  struct operation {
    std::uint64_t number = 0;
    std::uint64_t intended_ns = 0;
    coro::time_point deadline{};
  };

  [[nodiscard]] std::uint64_t now_ns() const {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(run_.with->loop.now() - run_.begun).count());
  }
  [[nodiscard]] std::size_t in_flight() const { return operations_.size() - free_.size() - again_.size(); }
  [[nodiscard]] bool finished() const { return schedule_.exhausted() && free_.size() == operations_.size(); }

  /// Starts operations, and connects if none is in flight.
  coro::task<void> start_or_connect() {
    start_due();
    while (in_flight() == 0 && !finished()) {
      co_await connect();
      start_due();
    }
  }

  coro::task<void> connect() {
    const coro::time_point deadline = run_.with->deadline();
    const auto connected = co_await client_.connect(deadline);
    if (connected.has_error()) throw std::runtime_error(connected.error().message());
  }

  void start_due() {
    for (const std::uint64_t slot : std::exchange(again_, {})) start(operations_[slot].number, slot);
    bench_schedule::start next;
    while (!free_.empty() && client_.connected() && schedule_.take(now_ns(), next)) {
      const std::uint64_t slot = free_.back();
      free_.pop_back();
      operations_[slot] = {next.number, next.intended_ns, run_.with->deadline()};
      if (next.number == run_.warmup) run_.counted_from_ns = next.intended_ns;
      start(next.number, slot);
    }
  }

  /// The store would keep similar values once, and so need far less memory than the sizes say.
  void renew_value() {
    for (std::size_t at = 0; at + 8 <= value_.size(); at += 8) {
      const std::uint64_t letters = (random_.next() & 0x3f3f3f3f3f3f3f3fU) + 0x2121212121212121U;
      std::memcpy(&value_[at], &letters, sizeof letters);
    }
  }

  void start(std::uint64_t number, std::uint64_t slot) {
    const std::uint64_t dice = random_.next();
    const std::uint64_t which = run_.loading ? number : dice % run_.options.key_space;
    char key[32];
    const int length = std::snprintf(key, sizeof key, "bench/%012llu", static_cast<unsigned long long>(which));
    const std::string_view key_view(key, static_cast<std::size_t>(length));
    const bool put = run_.loading || run_.options.op == bench_op::put ||
                     (run_.options.op == bench_op::mixed && (dice >> 40 & 1) == 0);
    bool sent = false;
    const coro::time_point deadline = operations_[slot].deadline;
    if (put) {
      if (kv::is_packable(value_.size())) renew_value();
      std::memcpy(value_.data(), &dice, std::min(sizeof dice, value_.size()));
      sent = client_.submit(kv::command(kv::put{.key = key_view, .value = value_}), deadline, slot);
    } else {
      client::range_read read;
      read.request.key = key_view;
      sent = client_.submit(read, deadline, slot);
    }
    if (!sent) take({slot, wire::request_errc::not_applied});
  }

  /// Completes an operation. Repeats it if it was refused and had no effect; its time continues. Returns whether it
  /// failed.
  bool take(const client::client::completion& c) {
    const operation& done = operations_[c.tag];
    if (wire::worth_retrying(c.code) && run_.with->loop.now() < done.deadline) {
      again_.push_back(c.tag);
      return true;
    }
    free_.push_back(c.tag);
    ++run_.completed;
    const std::uint64_t now = now_ns();
    if (done.number >= run_.warmup) {
      run_.ended_ns = now;
      if (c.code == wire::request_errc::none) {
        run_.result.latency_ns.record(now - std::min(now, done.intended_ns));
      } else {
        ++run_.result.errors;
        ++run_.errors[c.code];
      }
    }
    if (run_.completed % 512 == 0)
      run_.bar->update(static_cast<double>(run_.completed) / static_cast<double>(run_.count), run_.completed,
                       run_.with->loop.now());
    return c.code != wire::request_errc::none;
  }

  bench_run& run_;
  client::client& client_;
  bench_schedule schedule_;
  random_numbers random_;
  std::string value_;
  std::vector<operation> operations_;
  std::vector<std::uint64_t> free_;
  std::vector<std::uint64_t> again_; ///< operations to repeat
};

coro::task<void> execute(bench_run* run, const clients_list* clients) {
  std::vector<std::unique_ptr<bench_driver>> drivers;
  for (std::uint64_t i = 0; i < clients->size(); ++i)
    drivers.push_back(std::make_unique<bench_driver>(*run, *(*clients)[i], i));
  coro::task_group group(run->with->loop);
  run->begun = run->with->loop.now();
  for (const auto& d : drivers) {
    group.spawn(d->run());
    if (run->options.rate != 0) group.spawn(d->run_pace());
  }
  co_await group.join();
  run->result.seconds = static_cast<double>(run->ended_ns - std::min(run->ended_ns, run->counted_from_ns)) / 1e9;
}

/// The endpoints, with the leader's first.
coro::task<std::vector<client::client_endpoint>> leader_first(command_context* s) {
  auto endpoints = s->options.endpoints;
  if (endpoints.size() < 2) co_return endpoints;
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return endpoints;
  for (const auto& row : *rows) {
    if (row.role != raft::role::leader || !row.error.empty()) continue;
    const auto found =
        std::find_if(endpoints.begin(), endpoints.end(), [&](const auto& e) { return e.name() == row.address; });
    if (found != endpoints.end()) std::rotate(endpoints.begin(), found, found + 1);
  }
  co_return endpoints;
}

coro::task<void> load_keys(command_context* s, bench_options o, const clients_list* clients) {
  o.rate = 0;
  progress_bar bar("loaded", s->loop.now());
  bench_run run{.options = o, .with = s, .loading = true, .count = o.key_space, .bar = &bar};
  co_await execute(&run, clients);
  if (run.result.errors != 0)
    throw std::runtime_error(std::format("{} could not be loaded: {}", counted(run.result.errors, "key"),
                                         wire::name_of(run.errors.begin()->first)));
}

coro::task<int> measure(command_context* s, bench_options o, const clients_list* clients) {
  if (o.op != bench_op::put) co_await load_keys(s, o, clients);
  progress_bar bar("done", s->loop.now());
  bench_run run{.options = o, .with = s, .count = o.warmup + o.total, .warmup = o.warmup, .bar = &bar};
  co_await execute(&run, clients);
  bar.clear();
  for (const auto& [code, times] : run.errors)
    complain(std::format("{} times: {}", grouped(times), wire::name_of(code)));
  const int printed = print(s->json ? bench_json(o, run.result) : bench_text(o, run.result));
  co_return run.result.latency_ns.count() == 0 ? config::exit_code::unavailable : printed;
}

coro::task<int> bench(command_context* s, bench_options o) {
  client::client_options options = s->options;
  options.endpoints = co_await leader_first(s);
  clients_list clients;
  for (std::uint64_t i = 0; i < o.connections; ++i)
    clients.push_back(std::make_unique<client::client>(s->loop, s->network, s->entropy, options));
  int code = config::exit_code::unavailable;
  std::string failure;
  try {
    code = co_await measure(s, o, &clients);
  } catch (const std::runtime_error& e) {
    failure = e.what();
  }
  for (const auto& c : clients) co_await c->stop();
  if (!failure.empty()) complain(failure);
  co_return code;
}

int run_bench(const invocation& in) {
  bench_options o;
  const std::string& op = in.argument(0);
  if (op != "put" && op != "get" && op != "mixed")
    return complain(usage(std::format("bench: expected put, get or mixed, and got {}", shown(op))));
  o.op = op == "put" ? bench_op::put : op == "get" ? bench_op::get : bench_op::mixed;
  o.clients = in.count("clients", o.clients);
  o.connections = in.count("connections", o.connections);
  o.total = in.count("total", o.total);
  o.value_size = in.count("value-size", o.value_size);
  o.key_space = in.count("key-space", o.key_space);
  o.warmup = in.count("warmup", o.warmup);
  o.rate = in.count("rate", o.rate);
  o.seed = in.count("seed", o.seed);
  constexpr std::uint64_t clients_max = 1'000'000;
  constexpr std::uint64_t connections_max = 900; // within 1,024 file descriptors
  constexpr std::uint64_t total_max = 1'000'000'000'000;
  if (o.clients > clients_max || o.connections > std::min(connections_max, o.clients))
    return complain(
        usage(std::format("bench: expected at most {} clients, and at most {} connections but no more than clients",
                          grouped(clients_max), grouped(connections_max))));
  if (o.value_size > kv::request_bytes_max - 64 || o.key_space > total_max || o.total > total_max ||
      o.warmup > total_max)
    return complain(
        usage(std::format("bench: a number is out of range: a value has at most {} bytes, and a count is at most {}",
                          grouped(kv::request_bytes_max - 64), grouped(total_max))));
  return run_client(in, [&](command_context& s) { return bench(&s, o); });
}

double microseconds(std::uint64_t ns) {
  return static_cast<double>(ns) / 1000.0;
}

} // namespace

command_spec bench_command() {
  return {.name = "bench",
          .summary = "measure throughput and latency",
          .arguments = {{"put|get|mixed"}},
          .options = {{"clients", "N", option_kind::positive, "operations in flight at a time (default 64)"},
                      {"total", "N", option_kind::positive, "operations to measure (default 100000)"},
                      {"value-size", "B", option_kind::count, "bytes of a random value (default 256)"},
                      {"connections", "C", option_kind::positive, "connections for these clients (default 1)"},
                      {"key-space", "K", option_kind::positive, "different keys, chosen at random (default 10000)"},
                      {"warmup", "N", option_kind::count, "operations before the measurement (default 0)"},
                      {"rate", "R", option_kind::positive, "open loop: start R operations per second"},
                      {"seed", "S", option_kind::count, "seed for keys and values (default 1)"}},
          .details =
              "In a closed loop, the default, each client starts its next operation when the last one ends. With\n"
              "--rate, operations start at fixed times (open loop), and their latency includes the wait for a free\n"
              "client.\n"
              "\n"
              "Refused operations that had no effect are repeated, and their time continues. The throughput counts\n"
              "successful operations. 'get' and 'mixed' (half puts, half gets) first write their keys, under\n"
              "bench/. If there are several endpoints, the benchmark uses the leader's.",
          .examples = {"quorumd bench put --clients 256 --connections 4 --total 500000 --value-size 256",
                       "quorumd bench mixed --clients 64 --total 100000 --warmup 5000 --output json",
                       "quorumd bench put --clients 256 --rate 10000 --total 100000"},
          .run = run_bench};
}

const char* name_of(bench_op op) {
  switch (op) {
  case bench_op::put:
    return "put";
  case bench_op::get:
    return "get";
  default:
    return "mixed";
  }
}

std::string bench_text(const bench_options& o, const bench_result& r) {
  const auto us = [&](double q) { return microseconds(r.latency_ns.quantile(q)); };
  const std::string line =
      std::format("  {} operations a second, {:.3f} seconds\n"
                  "  latency in us: p50 {:.1f}  p90 {:.1f}  p99 {:.1f}  p99.9 {:.1f}  max {:.1f}\n",
                  grouped(static_cast<std::uint64_t>(r.ops_per_second())), r.seconds, us(0.5), us(0.9), us(0.99),
                  us(0.999), microseconds(r.latency_ns.max()));
  std::string out =
      std::format("{}: {} of {}, {} over {}", name_of(o.op), counted(o.total, "operation"),
                  counted(o.value_size, "byte"), counted(o.clients, "client"), counted(o.connections, "connection"));
  if (o.rate != 0) out += std::format(", open loop at {}/s", grouped(o.rate));
  return out + "\n" + line + "  " + counted(r.errors, "error") + "\n";
}

std::string bench_json(const bench_options& o, const bench_result& r) {
  json_writer w;
  w.begin_object().text("op", name_of(o.op)).number("clients", o.clients);
  w.number("connections", o.connections).number("total", o.total).number("seconds", r.seconds, 6);
  w.number("ops_per_second", r.ops_per_second(), 1).key("latency_us").begin_object();
  w.number("p50", microseconds(r.latency_ns.quantile(0.5)), 1);
  w.number("p90", microseconds(r.latency_ns.quantile(0.9)), 1);
  w.number("p99", microseconds(r.latency_ns.quantile(0.99)), 1);
  w.number("p999", microseconds(r.latency_ns.quantile(0.999)), 1);
  w.number("max", microseconds(r.latency_ns.max()), 1).end_object();
  w.number("errors", r.errors).end_object();
  return w.line();
}

bool bench_schedule::take(std::uint64_t now_ns, start& out) {
  if (exhausted()) return false;
  if (rate_ == 0) {
    out = {shared_++, now_ns};
    return true;
  }
  const std::uint64_t when = intended(next_);
  if (when > now_ns) return false;
  out = {next_, when};
  next_ += step_;
  return true;
}

} // namespace quorumd::cli
