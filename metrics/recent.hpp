#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::metrics {

/// Keeps a measurement for the current period and for the one before. Together they cover the last two to four
/// seconds. `Period` has clear().
template <class Period, class TimePoint>
class recent {
 public:
  static constexpr std::chrono::seconds length{2};

  explicit recent(TimePoint now)
      : began_(now)
      , current_since_(now) {}

  [[nodiscard]] Period& current() { return current_; }
  /// Drops the periods that are too old by now, and returns the current one.
  Period& at(TimePoint now) {
    if (now - current_since_ < length) return current_;
    const auto passed = (now - current_since_) / length;
    std::swap(current_, previous_);
    current_.clear();
    if (passed > 1) previous_.clear();
    current_since_ += passed * length;
    return current_;
  }
  /// Calls f with both periods, and with the factor that turns their counts into a rate for a second.
  template <class F>
  void read(TimePoint now, F f) {
    at(now);
    const std::chrono::duration<double> covered = now - std::max<TimePoint>(began_, current_since_ - length);
    for (const Period* p : {&previous_, &current_}) f(*p, 1 / std::max(covered.count(), 1.0));
  }

 private:
  TimePoint began_;
  TimePoint current_since_;
  Period current_{};
  Period previous_{};
};

} // namespace quorumd::metrics
