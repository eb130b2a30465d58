#include "daemon/node/raft/timing/lateness_history.hpp"

#include <algorithm>
#include <bit>

namespace quorumd::node {
namespace {

using std::chrono::milliseconds;

/// Buckets count milliseconds, rounded up. Above 15, they keep the four highest bits.
std::size_t bucket_of_lateness(micros lateness) {
  const auto ms = static_cast<std::uint32_t>(std::min<std::int64_t>((lateness.count() + 999) / 1000, 65'535));
  const auto dropped = static_cast<std::uint32_t>(std::max(static_cast<int>(std::bit_width(ms)) - 4, 0));
  return 8 * std::size_t{dropped} + (ms >> dropped);
}

micros end_of_bucket(std::size_t bucket) {
  if (bucket < 16) return milliseconds(bucket);
  return milliseconds(((bucket % 8 + 9) << (bucket / 8 - 1)) - 1);
}

} // namespace

lateness_history::lateness_history(micros now, micros minute, const configured_timers& configured)
    : second_length_(minute / 60)
    , tick_(configured.tick)
    , timeouts_{configured.election_timeout, milliseconds(100),  milliseconds(150),
                milliseconds(200),           milliseconds(300),  milliseconds(500),
                milliseconds(1000),          milliseconds(2000), milliseconds(5000)}
    , second_(now / second_length_) {}

bool lateness_history::add(micros now, const sample& s) {
  advance(now);
  hour& h = this_hour();
  for (std::size_t i = 0; i < timeouts; ++i) h.alarms[i] += s.silence >= timeouts_[i] ? 1 : 0;
  h.advised_alarms += s.alarm ? 1 : 0;
  h.longest_silence = std::max(h.longest_silence, s.silence);
  h.largest = std::max(h.largest, s.lateness);
  in_second_ = std::max(in_second_, s.lateness);
  micros& in_minute = minutes_[static_cast<std::size_t>(second_ / 60) % minutes_.size()];
  in_minute = std::max(in_minute, s.lateness);
  if (s.lateness <= largest_) return false;
  largest_ = s.lateness;
  return true;
}

void lateness_history::advance(micros now) {
  const std::int64_t second = now / second_length_;
  if (second <= second_) return;
  end_second();
  // Each loop clears the places of the periods that begin, and every place once at most.
  for (std::int64_t m = std::max(second_ / 60, second / 60 - std::ssize(minutes_)); m < second / 60; ++m)
    minutes_[static_cast<std::size_t>(m + 1) % minutes_.size()] = {};
  for (std::int64_t h = std::max(second_ / 3600, second / 3600 - std::ssize(hours_)); h < second / 3600; ++h) {
    hour& old = hours_[static_cast<std::size_t>(h + 1) % hours_.size()];
    for (std::size_t b = 0; b < buckets; ++b) {
      day_[b] -= old.seconds[b];
      seconds_ -= old.seconds[b];
    }
    old = {};
  }
  second_ = second;
  largest_ = std::ranges::max(minutes_);
  find_percentile();
}

void lateness_history::end_second() {
  if (in_second_ < micros::zero()) return;
  const std::size_t bucket = bucket_of_lateness(in_second_);
  ++this_hour().seconds[bucket];
  ++day_[bucket];
  ++seconds_;
  in_second_ = micros(-1);
}

void lateness_history::find_percentile() {
  std::uint32_t above = 0;
  std::size_t bucket = buckets - 1;
  for (; bucket != 0; --bucket)
    if (above += day_[bucket]; above > seconds_ / 1000) break;
  percentile_ = end_of_bucket(bucket);
}

line_features lateness_history::features() const {
  // The two oldest hours are this hour and the coming one, a day ago.
  const auto oldest = static_cast<std::size_t>(second_ / 3600) + 1;
  line_features f{.largest = largest_,
                  .percentile = percentile_,
                  .yesterday =
                      std::max(hours_[oldest % hours_.size()].largest, hours_[(oldest + 1) % hours_.size()].largest)};
  for (const micros m : minutes_) f.late_minutes += 2 * m > f.basis() ? 1 : 0;
  return f;
}

client::line_report lateness_history::report() const {
  client::line_report r{.observed = second_length_ * seconds_, .largest = largest_, .percentile = percentile_};
  if (seconds_ == 0) return r;
  micros longest{};
  for (const hour& h : hours_) {
    r.advised_alarms += h.advised_alarms;
    longest = std::max(longest, h.longest_silence);
  }
  const micros safe = (longest / tick_ + 1) * tick_;
  r.alarms.push_back({safe, 0});
  for (std::size_t i = 0; i < timeouts; ++i) {
    client::alarm_count c{timeouts_[i], 0};
    for (const hour& h : hours_) c.alarms += h.alarms[i];
    const bool is_configured = i == 0;
    if ((is_configured || c.alarms != 0) && std::ranges::count(r.alarms, c) == 0) r.alarms.push_back(c);
  }
  std::ranges::sort(r.alarms, {}, &client::alarm_count::timeout);
  return r;
}

} // namespace quorumd::node
