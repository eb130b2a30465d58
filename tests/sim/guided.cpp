#include "tests/sim/guided.hpp"

#include "tests/sim/corpus.hpp"
#include "tests/sim/shrink.hpp"
#include "tests/sim/sweep.hpp"

#include <algorithm>
#include <bit>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <deque>
#include <map>
#include <utility>

namespace quorumd::sim {
namespace {

constexpr std::chrono::minutes told_every{1};
/// The number of runs between learning from a run and drawing the next one. So the drawn runs do not depend on the
/// order in which parallel runs end.
constexpr std::uint64_t drawn_ahead = 8;

/// A child writes the levels it reached, the number of its firsts, the firsts, and then the report.
void write_run(const run_spec& s, const coverage::levels& known, int out) {
  coverage c(known);
  run_options o;
  o.coverage = &c;
  const run_result r = run_seed(s, o);
  const std::uint64_t firsts = c.firsts().size();
  write_all(out, c.reached().data(), c.reached().size());
  write_all(out, &firsts, sizeof firsts);
  write_all(out, c.firsts().data(), firsts * sizeof(coverage::first));
  write_report(r, out);
}

struct learned {
  run_result result;
  coverage::levels reached;
  std::vector<coverage::first> firsts;
};

/// If the process ended early, only its complaint is known.
learned read_run(ended_child c) {
  learned l;
  std::uint64_t firsts = 0;
  const std::size_t head = coverage::things() + sizeof firsts;
  if (c.why.empty() && c.output.size() >= head) {
    l.reached.assign(c.output.begin(), c.output.begin() + static_cast<std::ptrdiff_t>(coverage::things()));
    std::memcpy(&firsts, c.output.data() + coverage::things(), sizeof firsts);
    l.firsts.resize(firsts);
    std::memcpy(l.firsts.data(), c.output.data() + head, firsts * sizeof(coverage::first));
    c.output.erase(0, head + firsts * sizeof(coverage::first));
  }
  l.result = read_report(c);
  return l;
}

class guide {
 public:
  explicit guide(const guided_options& o)
      : options_(o)
      , random_(prng(o.first).fork(200)) {}

  guided_result run() {
    for (std::uint64_t i = 0; i < drawn_ahead; ++i) draw();
    while (!drawn_.empty() || processes_.running() != 0) {
      while (processes_.running() < options_.jobs && !drawn_.empty()) start();
      for (ended_child& c : processes_.wait()) {
        const std::uint64_t number = c.tag;
        ended_.emplace(number, read_run(std::move(c)));
      }
      while (ended_.contains(result_.runs)) {
        learn(ended_.extract(result_.runs).mapped());
        if (std::has_single_bit(result_.runs)) result_.reached[result_.runs] = corpus_.levels_reached();
        draw();
      }
      tell_progress();
    }
    result_.reached[result_.runs] = corpus_.levels_reached();
    result_.seconds = elapsed().count();
    return std::move(result_);
  }

 private:
  [[nodiscard]] std::chrono::duration<double> elapsed() const { return std::chrono::steady_clock::now() - begin_; }
  [[nodiscard]] bool more() const {
    return specs_.size() < options_.runs_max && !(options_.stop_at_first && !result_.failures.empty()) &&
           (!options_.at_most || elapsed() < *options_.at_most);
  }

  /// Every second run has a fresh seed.
  void draw() {
    if (!more()) return;
    const bool varies = corpus_.size() != 0 && random_.coin();
    drawn_.push_back(specs_.size());
    specs_.push_back(varies ? corpus_.vary(random_) : seeds(options_.first + fresh_++));
  }

  void start() {
    const std::uint64_t number = drawn_.front();
    drawn_.pop_front();
    processes_.start(number, [&](int out) { write_run(spec(number), corpus_.known(), out); });
  }
  [[nodiscard]] run_spec spec(std::uint64_t number) const { return {specs_[number], std::string(options_.mutant), {}}; }

  void learn(learned l) {
    const run_spec what = spec(result_.runs++);
    const run_result& r = l.result;
    result_.steps += r.steps;
    result_.counts.add(r.counts);
    result_.hashes.push_back(r.hash);
    if (!what.seed.varied()) ++result_.fresh;
    if (!r.complaint.empty()) return fail(what, r.complaint);
    if (!corpus_.add(what.seed, l.reached, l.firsts)) return;
    ++result_.kept;
    if (!what.seed.varied()) ++result_.kept_fresh;
  }

  /// Variations of a failed run find the same bug again.
  void fail(const run_spec& what, const std::string& why) {
    const std::string kind = kind_of_complaint(why);
    const auto known = std::find_if(result_.failures.begin(), result_.failures.end(),
                                    [&](const guided_failure& f) { return kind_of_complaint(f.why) == kind; });
    if (known != result_.failures.end()) {
      ++known->times;
      return;
    }
    result_.failures.push_back({what, why, result_.runs});
    if (options_.quiet) return;
    std::printf("run %" PRIu64 " FAILED: %s\n  replay: %s\n", result_.runs, why.c_str(), replay_command(what).c_str());
    std::fflush(stdout);
  }

  void tell_progress() {
    if (options_.quiet || std::chrono::steady_clock::now() - told_ < told_every) return;
    told_ = std::chrono::steady_clock::now();
    std::fprintf(stderr, "%" PRIu64 " runs, %.1f a second, %" PRIu64 " were new, %zu kinds of failures\n", result_.runs,
                 static_cast<double>(result_.runs) / elapsed().count(), result_.kept, result_.failures.size());
  }

  const guided_options options_;
  prng random_;
  corpus corpus_;
  std::vector<seeds> specs_;               ///< all runs by number
  std::deque<std::uint64_t> drawn_;        ///< not started yet
  std::map<std::uint64_t, learned> ended_; ///< wait for the end of an earlier run
  std::uint64_t fresh_ = 0;
  children processes_;
  guided_result result_;
  std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point told_ = begin_;
};

} // namespace

guided_result sweep_guided(const guided_options& o) {
  return guide(o).run();
}

} // namespace quorumd::sim
