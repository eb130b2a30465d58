#include "daemon/node/hotstuff/cluster_clock.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>

namespace quorumd::node {
namespace {

/// A smaller difference is neither a jump nor a contradiction.
constexpr std::int64_t clock_tolerance_ms = 1000;
constexpr auto clock_round_spacing = std::chrono::seconds(10);
constexpr auto clock_answer_timeout = std::chrono::seconds(2);
/// Sums of such times do not overflow.
constexpr std::uint64_t calendar_ms_max = number_max / 2;

constexpr auto agrees_with_own = [](const auto& o) {
  return o.least_ms <= clock_tolerance_ms && o.most_ms >= -clock_tolerance_ms;
};

std::int64_t signed_ms(std::uint64_t calendar_ms) {
  return static_cast<std::int64_t>(std::min(calendar_ms, calendar_ms_max));
}

} // namespace

std::uint64_t cluster_clock::weight_where(const auto& holds) const {
  std::uint64_t sum = 0;
  for (const hotstuff::seat& s : members_.seats)
    if (const auto a = answers_.find(s.id); a != answers_.end() && a->second && holds(*a->second)) sum += s.weight;
  return sum;
}

void cluster_clock::read(coro::time_point now, std::uint64_t calendar_ms) {
  now_ = now;
  calendar_ms_ = signed_ms(calendar_ms);
  // The calendar may have become wrong or right, or the machine has slept.
  if (std::abs(calendar_ms_ - began_ms_ - (now_ - began_) / std::chrono::milliseconds(1)) > clock_tolerance_ms) {
    is_compared_ = false;
    spacing_ = {};
    correction_ms_ = 0;
    answers_.clear();
  }
  settle();
}

bool cluster_clock::wants_round() const {
  return now_ >= began_ + spacing_;
}

std::optional<coro::time_point> cluster_clock::waits_until() const {
  if (is_compared_) return std::nullopt;
  return now_ < began_ + clock_answer_timeout ? began_ + clock_answer_timeout : began_ + spacing_;
}

std::uint64_t cluster_clock::begin_round(const hotstuff::committee& members, std::span<const node_id> asked) {
  began_ = now_;
  began_ms_ = calendar_ms_;
  spacing_ = std::clamp<coro::duration>(spacing_ * 3 / 2, clock_answer_timeout, clock_round_spacing);
  members_ = members;
  answers_ = {{self_, offset()}};
  for (const node_id id : asked) answers_.try_emplace(id);
  settle();
  // An answer to this member's last process must not pass for a new one.
  return round_ = std::max(round_ + 1, static_cast<std::uint64_t>(calendar_ms_));
}

void cluster_clock::answered(node_id from, std::uint64_t round, std::uint64_t calendar_ms) {
  const auto asked = answers_.find(from);
  if (round != round_ || asked == answers_.end()) return;
  // Each reading was rounded down.
  asked->second = offset{signed_ms(calendar_ms) - calendar_ms_ - 1, signed_ms(calendar_ms) - began_ms_ + 1};
  settle();
}

bool cluster_clock::has_heard_enough() const {
  return members_.is_quorum(weight_where([](const offset&) { return true; })) &&
         (now_ >= began_ + clock_answer_timeout ||
          std::ranges::all_of(answers_, [](const auto& a) { return a.second.has_value(); }));
}

void cluster_clock::settle() {
  if (!answers_.empty() && (members_.is_quorum(weight_where(agrees_with_own)) || has_heard_enough())) {
    correction_ms_ = correction();
    is_compared_ = true;
    spacing_ = clock_round_spacing;
    answers_.clear();
  }
  if (is_compared_)
    time_ms_ = static_cast<std::uint64_t>(
        std::clamp<std::int64_t>(calendar_ms_ + correction_ms_, 0, signed_ms(calendar_ms_max)));
}

/// The largest one that enough members support. It takes the upper end of an interval, because a time that is behind
/// would shorten this member's leases.
std::int64_t cluster_clock::correction() const {
  const std::uint64_t heard = weight_where([](const offset&) { return true; });
  std::int64_t largest_ms = 0;
  for (const auto& [id, answer] : answers_) {
    const std::int64_t by_ms = answer ? answer->most_ms : 0;
    if (std::abs(by_ms) <= std::max(std::abs(largest_ms), clock_tolerance_ms)) continue;
    const std::uint64_t support = weight_where([by_ms](const offset& o) {
      return by_ms < 0 ? o.most_ms <= by_ms : o.least_ms > clock_tolerance_ms && o.most_ms >= by_ms;
    });
    if (3 * support > members_.total() && 2 * support > heard) largest_ms = by_ms;
  }
  return largest_ms;
}

} // namespace quorumd::node
