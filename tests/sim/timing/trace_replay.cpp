#include "tests/sim/timing/trace_replay.hpp"

#include "daemon/node/raft/timing/timing_estimator.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;
using silence = silence_trace::silence;

constexpr micros trace_heartbeat = 16ms; // six of them fit into the least patience
constexpr micros long_silence = 90ms;    // shorter ones raise no alarm
constexpr double micros_a_day = 86'400e6;

/// The end of the host's pause at that time, or the time itself.
coro::duration awake_at(weather& w, std::uint64_t host, coro::duration at) {
  const spell s = w.machine_trouble(host, at);
  return s.begin <= at ? s.end : at;
}

void record_line(weather& w, std::uint8_t follower, std::vector<silence>& into) {
  const auto in_micros = [](coro::duration d) { return std::chrono::duration_cast<micros>(d); };
  const std::uint64_t host = follower + 2U;
  micros heard{};
  silence longest; // since the last one that was kept
  for (coro::duration sent{}; sent < trace_length; sent = awake_at(w, 1, sent + trace_heartbeat)) {
    const coro::duration arrives = std::max<coro::duration>(sent + w.transit(1, host, sent), heard);
    const micros taken = in_micros(awake_at(w, host, arrives));
    const silence s{.begin = heard, .end = taken, .own_delay = taken - in_micros(arrives), .follower = follower};
    if (taken / 1s != heard / 1s && longest.end != 0s) into.push_back(std::exchange(longest, {}));
    if (s.end - s.begin >= long_silence) {
      into.push_back(s);
      longest = {};
    } else if (s.end - s.begin > longest.end - longest.begin) {
      longest = s;
    }
    heard = taken;
  }
}

/// Finds the moments when both followers are impatient.
class election_finder {
 public:
  /// Call it for the silences in the order of their ends. A follower that is paused takes part in no election.
  [[nodiscard]] bool elects(const silence& s, micros patience) {
    const micros from = s.begin + patience;
    const micros until = s.end - s.own_delay;
    if (from > until) return false;
    const auto [other_from, other_until] = impatient_[1 - s.follower];
    const bool both = other_until > from && other_from < until;
    impatient_[s.follower] = {from, until};
    if (both) impatient_ = {};
    return both;
  }

 private:
  std::array<std::pair<micros, micros>, 2> impatient_{};
};

/// Passes a policy's choice on, and remembers the cell that it was for.
class cell_recorder final : public node::margin_policy {
 public:
  explicit cell_recorder(const node::margin_policy& policy)
      : policy_(policy) {}
  [[nodiscard]] std::uint32_t margin(const node::line_features& line) const override {
    cell = node::margin_table::cell_of(line);
    return policy_.margin(line);
  }
  mutable std::size_t cell = 0;

 private:
  const node::margin_policy& policy_;
};

/// The real estimator, which hears only the two messages around each silence.
class replayed_follower {
 public:
  explicit replayed_follower(const node::margin_policy& policy)
      : policy_(policy)
      , estimator_(node_id(3), {.mode = client::timing_mode::measured, .policy = &policy_}, {}) {
    estimator_.follow(now_, leader(), term_);
  }

  /// Returns the patience during the silence.
  micros hear(const silence& s) {
    estimator_.promised(leader(), 0s); // the messages since the last silence are not in the trace
    estimator_.heard(s.begin, leader());
    estimator_.promised(leader(), trace_heartbeat);
    estimator_.update(s.begin);
    const micros patience = estimator_.patience();
    const bool gives_up = s.begin + patience <= s.end - s.own_delay;
    if (gives_up) estimator_.follow(s.begin + patience, node_id(), term_);
    now_ = s.end;
    estimator_.was_late(s.own_delay);
    estimator_.heard(now_, leader());
    estimator_.follow(now_, leader(), term_);
    return patience;
  }
  void change_leader() {
    term_ = term_.next();
    estimator_.follow(now_, leader(), term_);
  }
  [[nodiscard]] std::size_t cell() const { return policy_.cell; }

 private:
  [[nodiscard]] node_id leader() const { return node_id(1 + term_.value() % 2); }

  cell_recorder policy_;
  node::timing_estimator estimator_;
  micros now_{};
  term term_{1};
};

} // namespace

silence_trace record_trace(climate kind, std::uint64_t seed) {
  weather w({.kind = kind, .daily = true}, 3, prng(seed));
  silence_trace t;
  record_line(w, 0, t.silences);
  record_line(w, 1, t.silences);
  std::ranges::stable_sort(t.silences, {}, &silence::end);
  return t;
}

void replay_figures::add(const replay_figures& other) {
  days += other.days;
  false_elections += other.false_elections;
  detection_ms_days += other.detection_ms_days;
}

replay_figures sum_of(const figures_by_cell& all) {
  replay_figures sum;
  for (const replay_figures& f : all) sum.add(f);
  return sum;
}

figures_by_cell replay(const silence_trace& t, const node::margin_policy& policy) {
  std::array<replayed_follower, 2> followers{replayed_follower(policy), replayed_follower(policy)};
  std::array<micros, 2> patience{};
  election_finder elections;
  figures_by_cell figures{};
  micros counted_to{};
  for (const silence& s : t.silences) {
    patience.at(s.follower) = followers.at(s.follower).hear(s);
    const std::size_t decides = patience[0] < patience[1] ? 1 : 0; // an election waits for the more patient one
    replay_figures& f = figures.at(followers.at(decides).cell());
    const double days = static_cast<double>((s.end - std::exchange(counted_to, s.end)).count()) / micros_a_day;
    f.days += days;
    f.detection_ms_days += days * static_cast<double>(patience.at(decides) / 1ms);
    if (!elections.elects(s, patience.at(s.follower))) continue;
    ++f.false_elections;
    for (replayed_follower& each : followers) each.change_leader();
  }
  return figures;
}

replay_figures replay(const silence_trace& t, micros timeout) {
  election_finder elections;
  replay_figures f{.days = static_cast<double>(trace_length / 24h)};
  f.detection_ms_days = f.days * static_cast<double>(timeout / 1ms);
  for (const silence& s : t.silences) f.false_elections += elections.elects(s, timeout) ? 1 : 0;
  return f;
}

} // namespace quorumd::sim
