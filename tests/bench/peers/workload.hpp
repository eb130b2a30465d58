#pragma once
// The options, the schedule and the report that bench_floor and bench_peers_load share.

#include "metrics/histogram.hpp"
#include "tests/bench/peers/posix.hpp"

#include <sys/prctl.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <span>
#include <string>

namespace quorumd::peers {

using steady_clock = std::chrono::steady_clock;

inline constexpr const char* workload_usage =
    "  --clients N      writes in flight at most (default 1)\n"
    "  --seconds S      how long new writes start (default 3)\n"
    "  --rate R         start R writes a second; latency counts from the scheduled time of each write\n"
    "                   (default: a client starts its next write when the last one ends)\n"
    "  --value-size B   bytes of a value (default 256)\n";

struct workload {
  std::size_t clients = 1;
  std::chrono::duration<double> length{3};
  double rate = 0; ///< writes a second; 0: closed loop
  std::size_t value_bytes = 256;
};

inline double parse_number(const std::string& option, const char* text, double least, double most) {
  char* end = nullptr;
  const double number = std::strtod(text, &end);
  if (*end == '\0' && number >= least && number <= most) return number;
  char range[64];
  std::snprintf(range, sizeof range, "%.10g to %.10g", least, most);
  fail(option + ": expected a number from " + range + ", and got " + text, 64);
}

inline workload parse_workload(std::span<char*> words) {
  workload w;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const std::string option = words[i];
    const char* value = i + 1 < words.size() ? words[i + 1] : "";
    if (option == "--clients")
      w.clients = static_cast<std::size_t>(parse_number(option, value, 1, 100'000));
    else if (option == "--seconds")
      w.length = std::chrono::duration<double>(parse_number(option, value, 0.01, 86'400));
    else if (option == "--rate")
      w.rate = parse_number(option, value, 1, 1e7);
    else if (option == "--value-size")
      w.value_bytes = static_cast<std::size_t>(parse_number(option, value, 1, 65'536));
    else
      fail("unknown option " + option + "; run the program without arguments for its usage", 64);
  }
  return w;
}

/// Decides when writes start, and records how long they take. The run begins with the construction.
class schedule {
 public:
  explicit schedule(const workload& w)
      : rate_(w.rate)
      , end_(begin_ + std::chrono::duration_cast<steady_clock::duration>(w.length)) {
    // The default slack of timers would add up to 50 us to each latency at a steady rate.
    ::prctl(PR_SET_TIMERSLACK, 1);
  }

  /// Starts a write if one is due, and returns the time from which its latency counts. Needs a free client.
  [[nodiscard]] std::optional<steady_clock::time_point> start(steady_clock::time_point now) {
    const steady_clock::time_point due = next_due(now);
    if (due > now || due >= end_) return std::nullopt;
    ++started_;
    return due;
  }

  void complete(steady_clock::time_point due, steady_clock::time_point now) {
    latency_ns_.record(now - due);
    last_completion_ = now;
  }

  /// The time until the next write is due; empty if no more writes start.
  [[nodiscard]] std::optional<steady_clock::duration> pause(steady_clock::time_point now) const {
    const steady_clock::time_point due = next_due(now);
    if (due >= end_) return std::nullopt;
    return due - now;
  }

  [[nodiscard]] std::uint64_t started() const { return started_; }
  [[nodiscard]] std::uint64_t completed() const { return latency_ns_.count(); }
  [[nodiscard]] std::uint64_t in_flight() const { return started_ - completed(); }

  /// Prints one line of JSON with the field names of `quorumd --output json bench`, followed by `more_fields`.
  void print_report(const std::string& more_fields = {}) const {
    const double seconds = std::chrono::duration<double>(last_completion_ - begin_).count();
    if (completed() == 0) fail("no write completed; use more --seconds");
    const auto us = [&](double share) { return static_cast<double>(latency_ns_.quantile(share)) / 1000; };
    std::printf(R"({"total":%llu,"seconds":%.6f,"ops_per_second":%.1f,)"
                R"("latency_us":{"p50":%.1f,"p99":%.1f,"max":%.1f},"errors":0%s})"
                "\n",
                static_cast<unsigned long long>(completed()), seconds, static_cast<double>(completed()) / seconds,
                us(0.5), us(0.99), us(1), more_fields.c_str());
    std::fflush(stdout);
  }

 private:
  [[nodiscard]] steady_clock::time_point next_due(steady_clock::time_point now) const {
    if (rate_ == 0) return now;
    return begin_ + std::chrono::nanoseconds(static_cast<std::int64_t>(static_cast<double>(started_) * 1e9 / rate_));
  }

  metrics::fine_histogram latency_ns_;
  double rate_;
  steady_clock::time_point begin_ = steady_clock::now();
  steady_clock::time_point end_;
  steady_clock::time_point last_completion_ = begin_;
  std::uint64_t started_ = 0;
};

} // namespace quorumd::peers
